/**
 * Collects the entries that a command changes, and adds them to their projects' change lists when its work ends. That
 * costs two requests for each project, however many entries were written.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { WHOLE_HUB } from '../../hub/entry-index.ts'
import { type Hub, projectNamed, teamFolders, vaultNameOf } from '../../hub/index.ts'
import { projectByPrefix } from '../../hub/people-policies.ts'
import type { VaultClient } from '../../vault/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { locate, placesOf } from '../apply/locate.ts'
import { type Observer, warn } from './observer.ts'

/** The work may have ended because Vault is unavailable, and its report must not wait long. */
const TIMEOUT_MS = 5000

/** The project of each path, if the writer knew it. */
const written = new WeakMap<VaultClient, Map<string, string | undefined>>()

export function addWritten(client: VaultClient, path: string, project?: string): void {
  const paths = written.get(client) ?? new Map<string, string | undefined>()
  written.set(client, paths.set(path, project ?? paths.get(path)))
}

/** A change list is only a hint, so a request that fails is not an error. Never throws, because it runs after the work. */
export async function noteWritten(hub: Hub, client: VaultClient, observer: Observer): Promise<void> {
  const paths = written.get(client)
  if (paths === undefined) return
  written.delete(client)
  // Commands that only read need not load the store.
  const { noteChanges } = await import('../store/index.ts')
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const kv = kvMount(client, hub.vault.mount, { signal })
  try {
    await mapBounded([...byChangeList(hub, paths)], client.pace, ([vaultName, changed]) =>
      noteChanges(
        kv,
        { hub: hub.name, vaultName },
        changed.map(({ path }) => path),
      ),
    )
  } catch (error) {
    const [problem] = describeFailure(error).problems
    if (!signal.aborted) warn(observer, `the change lists for the web UI were not written: ${problem?.message}`)
  }
}

/** Leaves out copies, which no list shows. */
function byChangeList(hub: Hub, paths: ReadonlyMap<string, string | undefined>) {
  const declared = new Map(hub.entries.map(({ path, project }) => [path, project]))
  const copies = new Set(hub.entries.flatMap((entry) => entry.copies ?? []))
  const places = placesOf(hub, teamFolders(hub))
  const byPrefix = projectByPrefix(hub)
  const changed = [...paths].flatMap(([path, known]) => {
    const located = locate(places, path)
    if (located === undefined || copies.has(path)) return []
    const { kind, id, team } = located
    const folder = kind === 'secret' ? id.split('/')[0] : team
    const project = known ?? declared.get(path) ?? (folder === undefined ? byPrefix(id) : projectNamed(hub, folder))
    if (project !== undefined) return { path, vaultName: vaultNameOf(hub, project) }
    return hub.teams === 'apart' ? [] : { path, vaultName: WHOLE_HUB }
  })
  return groupBy(changed, ({ vaultName }) => vaultName)
}
