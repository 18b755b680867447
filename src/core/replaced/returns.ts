/**
 * Determines which fields a write would revert to an earlier value. Pure.
 *
 * | the field                        | is reverted if its new value                        |
 * |----------------------------------|-----------------------------------------------------|
 * | is a secret                      | matches an earlier version, or was revoked          |
 * | was changed by a pending `set`   | matches an earlier version (being unset counts too) |
 * | is anything else                 | was revoked, and the entry has no secret field      |
 */
import { isSameJson, type Json, type Sensitive } from '../../base/sensitive/index.ts'
import type { RevertedField } from '../plan/index.ts'
import { type EntryName, type Fields, isSecretValue } from './secrets.ts'

export interface Write {
  readonly entry: EntryName
  /** The fields of the newest version. Undefined if that version is deleted or the entry does not exist. */
  readonly present: Fields | undefined
  readonly after: Fields
  readonly isPending: (field: string) => boolean
}

export interface EarlierVersion {
  readonly version: number
  readonly fields: Fields
}

export function changedFields(before: Fields | undefined, after: Fields): string[] {
  const names = new Set([...(before?.keys() ?? []), ...after.keys()])
  return [...names].filter((name) => !isSame(before?.get(name), after.get(name))).sort()
}

/** Returns the changed fields that must be checked against the entry's history. */
export function guardedFields({ entry, present, after, isPending }: Write): string[] {
  return changedFields(present, after).filter(
    (field) => isSecretValue(entry, after, field) || (present !== undefined && isPending(field)),
  )
}

/**
 * Returns the fields that a write would revert. `earlier` lists the readable versions before the newest one, from newer
 * to older. `revoked` names the fields of `write.after` whose value was revoked. `leftBehind` names those whose value
 * was replaced before the entry moved.
 */
export function findReturns(
  write: Write,
  earlier: readonly EarlierVersion[],
  revoked: ReadonlySet<string>,
  leftBehind: ReadonlySet<string>,
): RevertedField[] {
  const { entry, present, after } = write
  return [...new Set([...guardedFields(write), ...revoked])].flatMap((field): RevertedField[] => {
    const had = ({ fields }: EarlierVersion): boolean => isSame(fields.get(field), after.get(field))
    const version = earlier.find(had)?.version ?? null
    if (revoked.has(field)) return [{ field, reason: 'revoked', version }]
    if (leftBehind.has(field)) return [{ field, reason: 'replaced', version }]
    if (version === null || (present === undefined && !wasReplacedBeforeDeletion(after, earlier, had))) return []
    return [
      {
        field,
        reason: isSecretValue(entry, after, field) ? 'replaced' : 'set',
        version,
        ...(present === undefined ? { isAfterDeletion: true } : {}),
      },
    ]
  })
}

/**
 * Decides whether recreating a deleted entry would revert a secret. A user may declare the entry again with the values
 * that it had when it was deleted. However, Plenum cannot read the deleted version to confirm those values. The write
 * therefore counts as a revert in only two cases. Either the last readable version has a different secret, or all of
 * the new values match a single version that precedes the deleted version.
 */
function wasReplacedBeforeDeletion(
  after: Fields,
  earlier: readonly EarlierVersion[],
  had: (version: EarlierVersion) => boolean,
): boolean {
  const [last] = earlier
  const isWhole = ({ fields }: EarlierVersion): boolean =>
    [...after].every(([name, value]) => isSame(fields.get(name), value))
  return last !== undefined && (!had(last) || earlier.some(isWhole))
}

function isSame(a: Sensitive<Json> | undefined, b: Sensitive<Json> | undefined): boolean {
  return a === undefined || b === undefined ? a === b : isSameJson(a.reveal(), b.reveal())
}
