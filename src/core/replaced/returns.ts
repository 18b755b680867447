/**
 * Decides which fields a write would take back. Pure.
 *
 * | the field                                   | goes back if its new value                            |
 * |---------------------------------------------|-------------------------------------------------------|
 * | is a secret                                 | is that of an earlier version, or was revoked         |
 * | was changed by a `set` that has not arrived | is that of an earlier version; its absence counts too |
 * | is any other                                | was revoked, in an entry without a secret             |
 */
import { isSameJson, type Json, type Sensitive } from '../../base/sensitive/index.ts'
import type { Return } from '../plan/index.ts'
import { type EntryName, type Fields, isSecretValue } from './secrets.ts'

export interface Write {
  readonly entry: EntryName
  /** The newest version. Undefined if it is deleted, or there is none. */
  readonly present: Fields | undefined
  readonly after: Fields
  readonly isPending: (field: string) => boolean
}

export interface Earlier {
  readonly version: number
  readonly fields: Fields
}

export function changedFields(before: Fields | undefined, after: Fields): string[] {
  const names = new Set([...(before?.keys() ?? []), ...after.keys()])
  return [...names].filter((name) => !isSame(before?.get(name), after.get(name))).sort()
}

/** The changed fields for which the history matters. */
export function guardedFields({ entry, present, after, isPending }: Write): string[] {
  return changedFields(present, after).filter(
    (field) => isSecretValue(entry, after, field) || (present !== undefined && isPending(field)),
  )
}

/** `earlier` are the readable versions before the newest, newest first. `revoked` and `leftBehind` are fields of `write.after`. */
export function findReturns(
  write: Write,
  earlier: readonly Earlier[],
  revoked: ReadonlySet<string>,
  leftBehind: ReadonlySet<string>,
): Return[] {
  const { entry, present, after } = write
  return [...new Set([...guardedFields(write), ...revoked])].flatMap((field): Return[] => {
    const had = ({ fields }: Earlier): boolean => isSame(fields.get(field), after.get(field))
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
 * A deleted version cannot be read. An entry that is declared again with the values that it had last is not going back.
 * It is if the last readable version has another secret, or if all its values are those of a version before the deleted one.
 */
function wasReplacedBeforeDeletion(
  after: Fields,
  earlier: readonly Earlier[],
  had: (version: Earlier) => boolean,
): boolean {
  const [last] = earlier
  const isWhole = ({ fields }: Earlier): boolean => [...after].every(([name, value]) => isSame(fields.get(name), value))
  return last !== undefined && (!had(last) || earlier.some(isWhole))
}

function isSame(a: Sensitive<Json> | undefined, b: Sensitive<Json> | undefined): boolean {
  return a === undefined || b === undefined ? a === b : isSameJson(a.reveal(), b.reveal())
}
