/**
 * Restores entries that sync deleted from Vault. It can undo the last bulk deletion, the deletions of one sync cycle,
 * or all deletions since a given time. Does not connect to Airflow's database. Sync leaves restored entries alone until
 * their rows reappear.
 */
import { syncCopies, undelete } from '../../core/store/index.ts'
import { authoredMount } from '../../core/runtime/author.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  restoreDeletedEntry,
  type DeletedTogether,
  findDeleted,
  groupByPass,
  lastBulkDeletion,
  vaultOf,
} from './model/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { addWritten } from '../../core/runtime/written.ts'
import { SyncedObjects } from './objects.ts'
import { connect, usesOwnRole } from '../../core/runtime/connect.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UndeleteOptions extends OperationOptions {
  /** The sync cycle to undo, identified by the time of its first deletion, or `last` for the last bulk deletion. */
  readonly pass: string
  /** If set, `pass` is ignored and everything deleted since this time (Unix ms) is restored. */
  readonly since?: number | undefined
  readonly port?: number | undefined
  readonly isDryRun: boolean
  /** Asks the user to confirm the restore. Called even if no deleted entries were found. */
  readonly approve: (found: FoundDeleted) => Promise<boolean>
}

export interface FoundDeleted {
  /** Everything that sync deleted, grouped by sync cycle. */
  readonly passes: readonly DeletedTogether[]
  readonly chosen: readonly DeletedTogether[]
}

export interface Undeleted extends FoundDeleted {
  readonly isDone: boolean
}

/** @throws {CommandError | VaultError} */
export function undeleteSynced(hub: OpenHub, options: UndeleteOptions): Promise<Undeleted> {
  const { port, isDryRun, approve, observer, signal } = options
  return withVault({
    hub,
    port,
    observer,
    signal,
    readOnly: isDryRun,
    async work(endpoint, client) {
      const vault = vaultOf(client, hub.hub.vault.mount, Date.now, signal)
      const objects = new SyncedObjects(hub.hub)
      const pathOf = (address: string): string | undefined => objects.pathOf(address)
      const addresses = await objects.list(client, signal)
      const passes = groupByPass(await findDeleted(addresses, { vault, pathOf, concurrency: client.pace }))
      const found = { passes, chosen: choose(passes, options) }
      if (!(await approve(found))) return { ...found, isDone: false }
      const [refusal] = await undeleteAll(hub, endpoint, client, found.chosen, signal)
      const restored = found.chosen.flat().flatMap(({ address }) => objects.placeOf(address) ?? [])
      for (const { path } of restored) addWritten(client, path)
      const kv = authoredMount(hub, client)
      const left = await mapBounded(restored, client.pace, (one) => syncCopies(kv, hub.hub.name, one))
      for (const path of left.flat())
        warn(observer, `${path} was changed outside Plenum`, `run ${plenum('plan')} for details`)
      if (refusal !== undefined) throw refusal
      return { ...found, isDone: true }
    },
  })
}

/** Selects the sync cycles to restore. @throws {CommandError} if the specified cycle does not exist. */
function choose(passes: readonly DeletedTogether[], { pass, since }: UndeleteOptions): readonly DeletedTogether[] {
  if (since !== undefined) return passes.filter((one) => (one.at(-1) ?? one[0]).at >= since)
  const found = pass === 'last' ? lastBulkDeletion(passes) : passes.find((one) => passName(one) === pass)
  if (found !== undefined) return [found]
  if (pass === 'last') return []
  throw new CommandError('sync-pass-unknown', `found no restorable entries that sync deleted at ${pass}`, {
    hint:
      passes.length === 0
        ? 'no restorable entries were found for any other time either'
        : `choose one of these deletion times: ${passes.map(passName).join(', ')}`,
  })
}

/** Returns a sync cycle's name, which is the time of its first deletion, such as `2026-01-31T12:00:00Z`. */
export function passName([first]: DeletedTogether): string {
  return new Date(first.at).toISOString().replace(/\.\d+Z$/, 'Z')
}

/** Returns the refusals of revoked values, which do not stop the other entries. */
async function undeleteAll(
  hub: OpenHub,
  endpoint: Endpoint,
  client: VaultClient,
  passes: readonly DeletedTogether[],
  signal: AbortSignal,
): Promise<CommandError[]> {
  const kv = authoredMount(hub, client, { signal })
  const refusals: CommandError[] = []
  const { mount } = hub.hub.vault
  // Use the `sync` role to update a restored entry's metadata, because the `operator` role may not be allowed to.
  const role = usesOwnRole(hub, 'sync', endpoint) ? connect(hub, { as: 'sync', endpoint }) : undefined
  try {
    const vault = vaultOf(role ?? client, mount, Date.now, signal)
    // Restore the entries in reverse order of deletion. Users select a sync cycle by the time of its first deletion.
    // Undoing that deletion last lets them repeat the same command after an interruption.
    await mapBounded(passes.flat().reverse(), client.pace, (one) =>
      restoreDeletedEntry(one, vault, (path, version) => undelete(kv, { path, version })).catch((error: unknown) => {
        if (!(error instanceof CommandError && error.code === 'value-revoked')) throw error
        refusals.push(error)
      }),
    )
    return refusals
  } finally {
    await role?.close()
  }
}
