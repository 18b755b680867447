/**
 * Reads the data that `returns.ts` needs to detect a write that would restore an old value. The entry's history is read
 * only if the write changes a secret, or changes a field that `plenum set` wrote.
 */
import { RENAMED_FROM } from '../../hub/index.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import type { RevertedField } from '../plan/index.ts'
import { readVersionsBefore } from './history.ts'
import { pendingFields } from './pending-set.ts'
import { changedFields, findReturns, guardedFields, type Write } from './returns.ts'
import type { RevokedValues } from './revoked.ts'
import { isSecretValue, revocableFields } from './secrets.ts'

interface ReadReturnsOptions extends Omit<Write, 'isPending'> {
  readonly path: string
  /** The newest version of the entry, or 0 if it has none. */
  readonly version: number
  /**
   * The entry's custom metadata and the ID of the checkout being applied. Omit if the values do not come from files.
   */
  readonly files?: { readonly marks: Readonly<Record<string, string>>; readonly checkout: string }
  readonly revoked: readonly RevokedValues[]
  /** Whether the entry will have a password, even if `after` lacks it because it is yet to be generated or entered. */
  readonly hasPassword?: boolean
}

/** @throws {CommandError | VaultError} */
export async function readReturns(
  kv: Pick<KvMount, 'readValue'>,
  reading: ReadReturnsOptions,
): Promise<RevertedField[]> {
  const { entry, present, after, version, files } = reading
  const write = {
    ...reading,
    isPending: files === undefined ? () => false : pendingFields(files.marks, files.checkout),
  }
  const revoked = new Set<string>()
  const leftBehind = new Set<string>()
  const formerId = files?.marks[RENAMED_FROM]
  for (const field of changedFields(present, after)) {
    const value = after.get(field)
    const isSecret = isSecretValue(entry, after, field)
    const isRevocable = version > 0 && reading.hasPassword !== true && revocableFields(entry, after).includes(field)
    if (value === undefined || !(isSecret || isRevocable)) continue
    for (const values of reading.revoked) {
      if ((await values.fieldsIn(entry, after)).some((one) => one.field === field)) revoked.add(field)
      else if (present !== undefined && (await values.wasLeftBehind(entry, formerId, after, field)))
        leftBehind.add(field)
    }
  }
  if (guardedFields(write).length + revoked.size === 0) return []
  return findReturns(write, await readVersionsBefore(kv, entry, reading), revoked, leftBehind)
}
