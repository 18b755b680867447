/**
 * Determines which fields a write would revert to an earlier value. Pure.
 *
 * - A secret field is reverted if its new value matches an earlier version or was revoked.
 * - A field with a pending `plenum set` change is reverted if its new value matches an earlier version. Removing the
 *   field matches any version that did not have it.
 * - Any other field is reverted only if its new value was revoked and the entry has no secret field.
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
 * Returns the fields that a write would revert to an old value.
 *
 * `earlier`: the entry's readable older versions, newest first.
 * `revoked`: the fields whose new value was revoked in the past.
 * `leftBehind`: the fields whose new value is an old secret from before the entry moved to this path.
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
 * Decides whether recreating a deleted entry would bring back a secret that was replaced before the deletion.
 *
 * The deleted version is unreadable, so the answer is inferred from the earlier versions. Returns true in two cases:
 * - The secret being written differs from the secret in the newest readable version.
 * - Every field being written matches one earlier version.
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
