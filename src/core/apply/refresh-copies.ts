/** Makes the copies of one entry equal to its original, for those who have written the original without a plan. */
import { type DeclaredEntry, type Hub, isCopy } from '../../hub/index.ts'
import { addressOf, type DesiredEntry, makePlan } from '../plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { deleteObject } from './delete.ts'
import { EntryReader } from './entry-reader.ts'
import { SourceBook } from './sourced-fields.ts'
import { writePlace } from './write-placement.ts'

/**
 * Returns the paths that were left as they are, because somebody else has written them.
 * @throws {VaultError}
 */
export async function refreshCopies(
  client: VaultClient,
  hub: Hub,
  { kind, id, path, copies = [] }: Pick<DeclaredEntry, 'kind' | 'id' | 'path' | 'copies'>,
): Promise<string[]> {
  if (copies.length === 0) return []
  const key = fingerprintKey()
  const entry: DesiredEntry = {
    kind,
    address: addressOf(kind, id),
    path,
    copies,
    external: true,
    fields: new Map(),
    metadata: {},
  }
  const reader = new EntryReader(client, { hub, key, places: [], sources: new SourceBook([], [], key), hasTeams: true })
  const read = await Promise.all([path, ...copies].map((one) => reader.declared(entry, one)))
  const found = read.filter((one) => one !== undefined)
  // The entry has moved or is about to, which is the work of an apply.
  const misplaced = found.filter((one) => !one.deleted && (one.path === path) === isCopy(one.metadata))
  if (misplaced.length > 0) return misplaced.map((one) => one.path)
  const { changes, drifted } = makePlan([entry], found, { overwrite: false, shadowing: [] })
  const left = drifted.flatMap((one) => one.path ?? [])
  for (const change of changes) {
    const { place, cas } = change
    const outcome =
      place?.kind === 'copy'
        ? await writePlace(place, cas, { client, hub, withHistory: false })
        : await deleteObject(change, { client, hub })
    if (outcome.status === 'failed') throw outcome.error
    if (outcome.status !== 'applied') left.push(place?.path ?? path)
  }
  return left
}
