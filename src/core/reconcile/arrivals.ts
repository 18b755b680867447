/**
 * `plenum set` flags a changed field in the entry's metadata, so that an outdated checkout cannot undo the change. This
 * module updates the flag once the files being applied contain the change.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { Hub, ResolvedEntry } from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { unlessDenied } from '../apply/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import { type Actual, addressOf, isEntry, type Plan } from '../plan/index.ts'
import { checkoutId, PENDING_SET, settledSet } from '../replaced/index.ts'
import { writeMarks } from '../store/index.ts'

/**
 * Fills in the plan's `arrivals`: the entries that were changed with `plenum set`, if the local files now include that
 * change. Plenum assumes that they do if the entry is neither drifted nor blocked. Pure.
 */
export function withArrivals(plan: Plan, actual: readonly Actual[], resolved: readonly ResolvedEntry[]): Plan {
  const left = new Set([...plan.drifted, ...plan.blocked].map(({ address }) => address))
  const marked = new Set(actual.flatMap((one) => (isEntry(one) && PENDING_SET in one.metadata ? one.address : [])))
  const versions = new Map(actual.filter(isEntry).map(({ path, version }) => [path, version]))
  const arrivals = resolved.flatMap(({ entry: { kind, id, path, external } }) => {
    const address = addressOf(kind, id)
    return marked.has(address) && !left.has(address) && !external
      ? { address, path, version: versions.get(path) ?? 0 }
      : []
  })
  return arrivals.length === 0 ? plan : { ...plan, arrivals }
}

/**
 * After an apply, notes in each entry's metadata that the files now include the change made with `plenum set`.
 *
 * Skips an entry if the token lacks permission or the entry has changed again. Skipping is harmless: the change just
 * stays protected from being undone.
 * @throws {VaultError}
 */
export async function settleArrivals(
  hub: Hub,
  { arrivals = [], changes }: Plan,
  { done }: ApplyResult,
  { client, signal }: { readonly client: VaultClient; readonly signal: AbortSignal },
): Promise<void> {
  const kv = kvMount(client, hub.vault.mount, { signal })
  await mapBounded(arrivals, client.pace, async ({ address, path, version }) => {
    const update = changes.find((one) => one.address === address && one.action === 'update' && one.place === undefined)
    if (update !== undefined && !done.some((one) => one.address === address)) return
    const written = update?.fields.map(({ field }) => field) ?? []
    await unlessDenied(async () => {
      const seen = await kv.readValue(path)
      if (seen.version === version + (update === undefined ? 0 : 1))
        await writeMarks(kv, seen, (marks) => settledSet(marks, checkoutId(hub), written))
    })
  })
}
