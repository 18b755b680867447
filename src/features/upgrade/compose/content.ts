/** Copies a hub's entries, with their history, and Plenum's records from one Vault to another. */
import { mapBounded } from '../../../base/concurrency/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { withLease } from '../../../core/lease/lease.ts'
import { publishHub } from '../../../core/reconcile/publish.ts'
import { isWithoutMount } from '../../../core/records/vault-record.ts'
import { authoredMount } from '../../../core/runtime/author.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { HISTORY_OPEN } from '../../../hub/formats/marks.ts'
import { ownFolder, peopleMount } from '../../../hub/index.ts'
import { listAllSecrets, listUsers, readAuthMounts, type VaultClient } from '../../../vault/index.ts'
import { destroySecretVersions } from '../../../vault/kv2.ts'
import { kvMount } from '../../../vault/kv2-mount.ts'
import { createMissing, type StoreSession } from '../../adopt/index.ts'
import {
  isSameOrAbsent,
  newestOf,
  type Original,
  readOriginal,
  replaceNewest,
  type ReplicaMount,
  replicate,
} from './replicate.ts'

export interface Content {
  /** Everything in the hub's mount, except Plenum's own records. */
  readonly entries: readonly Original[]
  readonly records: readonly Original[]
  readonly people: readonly string[]
}

/** Which value is served if both stores have their own. */
export type Winner = 'old' | 'service'

/** The records that describe the old server, or that Plenum writes again. */
const NOT_MOVED = /^(?:environment|lease|backup)$|^(?:leases|catalog)\//

export async function readContent(
  { hub }: OpenHub,
  client: VaultClient,
  signal: AbortSignal,
): Promise<Content | undefined> {
  const { mount } = hub.vault
  const own = `${ownFolder(hub)}/`
  const paths = await listAllSecrets(client, mount, '', { concurrency: client.pace, signal }).catch(
    (error: unknown) => {
      if (isWithoutMount(error)) return []
      throw error
    },
  )
  if (paths.length === 0) return undefined
  const wanted = paths.filter((path) => !path.startsWith(own) || !NOT_MOVED.test(path.slice(own.length)))
  const kv = kvMount(client, mount, { signal })
  const all = await mapBounded(wanted, client.pace, (path) => readOriginal(kv, path))
  const hasPeople = (await readAuthMounts(client)).has(`${peopleMount(hub)}/`)
  return {
    entries: all.filter(({ path }) => !path.startsWith(own)),
    records: all.filter(({ path }) => path.startsWith(own)),
    people: hasPeople ? await listUsers(client, peopleMount(hub), signal) : [],
  }
}

/** Returns the entries that were not written, because the service has its own value. */
export async function writeContent(session: StoreSession, old: Content, wins: Winner): Promise<Original[]> {
  await createMissing(session, [], 'mount')
  return withLease(session, {}, async () => {
    const kept = await copyAll(session, old, wins)
    // Policies come after the records, from which they take the active revocations.
    await createMissing(session, [])
    await publishHub(session.hub, session)
    return kept
  })
}

async function copyAll(session: StoreSession, old: Content, wins: Winner): Promise<Original[]> {
  const { hub, client, signal } = session
  const plain = kvMount(client, hub.vault.mount)
  const kv: ReplicaMount = {
    ...authoredMount(session, client),
    destroyVersions: (path, versions) => destroySecretVersions(client, hub.vault.mount, path, versions),
  }
  const records = new Set(old.records)
  const kept = await mapBounded([...records, ...old.entries], client.pace, async (original) => {
    signal.throwIfAborted()
    const { path, values } = original
    const isRecord = records.has(original)
    const present = await kv.readState(path)
    const mayWrite = wins === 'old' || present.version === 0
    const isReplica = !isRecord && (mayWrite || HISTORY_OPEN in present.marks) && (await replicate(kv, original))
    const mayReplace = !isReplica && mayWrite
    if (mayReplace) await replaceNewest(isRecord ? plain : kv, path, newestOf(original))
    const copy = await readOriginal(kv, path)
    const hasHistory =
      !isReplica || [...values].every(([version, data]) => isSameOrAbsent(data, copy.values.get(version)))
    if (hasHistory && isSameOrAbsent(newestOf(copy), newestOf(original))) return []
    if (!isReplica && !mayReplace) return isRecord ? [] : [original]
    throw new CommandError('move-unfinished', `${path} was copied, but the service returns something else`)
  })
  return kept.flat()
}
