/** Finds and reads the Vault that a project used before `vault: service`. Changes nothing in it. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { realPath } from '../../../base/system/programs.ts'
import { locateInHub } from '../../../core/apply/locate.ts'
import { isWithoutMount } from '../../../core/records/vault-record.ts'
import { findEmbeddedLoss, forgetStore } from '../../../core/runtime/embedded/missing-store.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { findServiceStore } from '../../../core/runtime/service/store.ts'
import { hasStore } from '../../../core/runtime/store-location.ts'
import { isSameOrAbsent, newestOf, type Original, readOriginal } from '../../../core/store/replicate.ts'
import { ownFolder, peopleMount } from '../../../hub/index.ts'
import { type Store, storeOf } from '../../../sources/clean-up/index.ts'
import { listAllSecrets, listUsers, readAuthMounts, type VaultClient } from '../../../vault/index.ts'
import { FROM_BACKEND } from '../../../hub/formats/marks.ts'
import { kvMount } from '../../../vault/kv2-mount.ts'
import { locateAirflow } from '../project/locate.ts'
import type { Remark } from '../model/draft.ts'
import { OLD_KEYS_VARIABLE } from '../model/vault-service.ts'
import { findOldKeys, findOldService, type OldService, withOldService } from './old-service.ts'
import { Project, type ProjectOptions } from '../project/project.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export type OldKind = 'embedded' | 'compose'

export interface Content {
  /** Everything in the hub's mount, except Plenum's own records. */
  readonly entries: readonly Original[]
  readonly records: readonly Original[]
  readonly people: readonly string[]
}

export interface OldStore extends Content {
  readonly from: OldKind
  readonly service: OldService | undefined
  /** Where the data is, for messages. */
  readonly where: string
  readonly values: Store
  readonly fromBackend: Store
  /** The entries whose value was deleted, as `kind:id`. */
  readonly deleted: ReadonlySet<string>
  readonly addresses: readonly string[]
  /** What does not move. */
  readonly remarks: readonly Remark[]
}

/** An empty file next to an old store. Its values are outdated once it has moved. */
const MOVED = 'moved-to-service'
/** The records that describe the old server, or that Plenum writes again. */
const NOT_MOVED = /^(?:environment|lease|backup)$|^(?:leases|catalog)\//

export function projectOf(
  { hub, environment, env, target }: OpenHub,
  interpolated?: ProjectOptions['interpolated'],
): Project {
  const options = { environment, processEnv: env.all() }
  const found = locateAirflow(hub.folder, options)
  const [file = ''] = target.airflowLocation?.compose?.files ?? []
  const deployment = found.find(({ files }) => files.includes(file)) ?? found[0]
  return new Project(hub.folder, deployment, { ...options, interpolated }, hub.airflow.version)
}

export const asEmbedded = (hub: OpenHub): OpenHub => ({ ...hub, target: { kind: 'embedded' } })

function recordedKeys({ draft }: Project): string {
  let folder = ''
  draft.attempt(draft.dotenv, () => void (folder = draft.variable(OLD_KEYS_VARIABLE)))
  return folder
}

/** Several folders can share a named store, and each of them needs its own copy. */
function embeddedMarker({ hub, run }: OpenHub): string {
  const digest = createHash('sha256').update(realPath(hub.folder)).digest('hex').slice(0, 16)
  return join(run.home, hub.store === undefined ? MOVED : `${MOVED}-${digest}`)
}

/** Keeps `plenum up` from copying this folder's old stores, or from missing them. @throws {CommandError} */
export function markAsMoved(hub: OpenHub, keys: string | undefined = findOldKeys(hub, '')): void {
  if (hasStore(hub.run.home)) writePrivateFile(embeddedMarker(hub), '')
  if (keys !== undefined) writePrivateFile(join(keys, MOVED), '')
  forgetStore(hub)
}

/** Returns the kind of old store that this folder's Airflow used, unless it was moved or the user started over. */
export function findUnmoved(hub: OpenHub, project: Project): OldKind | undefined {
  if (findServiceStore(hub)?.isReplacement === true) return undefined
  const recorded = recordedKeys(project)
  const keys = findOldKeys(hub, recorded)
  const isEmbedded = hasStore(hub.run.home)
  // An undone adoption leaves the keys behind, but removes the variable.
  const isAbandoned = isEmbedded && recorded === '' && existsSync(project.at(project.draft.dotenv))
  if (keys !== undefined && !isAbandoned) return existsSync(join(keys, MOVED)) ? undefined : 'compose'
  const isMoved = [join(hub.run.home, MOVED), embeddedMarker(hub)].some((file) => existsSync(file))
  return isEmbedded && !isMoved ? 'embedded' : undefined
}

/** Whether this folder had a store whose values are not in the service. They may be newer than those in any file. */
export function hadOtherStore(hub: OpenHub, project: Project): boolean {
  return (
    findServiceStore(hub)?.isReplacement === true ||
    findEmbeddedLoss(asEmbedded(hub)) !== undefined ||
    findUnmoved(hub, project) !== undefined
  )
}

/**
 * Returns undefined if this machine has no such store. `hub` already has `vault: service`.
 * @throws {CommandError} `store-vanished` if the compose service's data is gone
 */
export async function readOldStore(
  hub: OpenHub,
  options: OperationOptions & { readonly from: OldKind },
): Promise<OldStore | undefined> {
  const { from, signal } = options
  const dev = await readEmbedded(hub, options)
  if (from === 'embedded') return dev && describe(hub, dev, undefined, [])
  const project = projectOf(hub)
  const keys = findOldKeys(hub, recordedKeys(project))
  if (keys === undefined && dev === undefined) return undefined
  const service = keys === undefined ? undefined : await findOldService(hub, project, keys)
  const served = service && (await withOldService(hub, service, (client) => readContent(hub, client, signal)))
  if (served === undefined)
    throw new CommandError('store-vanished', 'the Vault of the old compose environment has no data on this machine', {
      hint: `restore its backup, or fill it with \`plenum promote --from ${hub.environment} --to compose --share-secrets\`; the values in ${hub.environment} may be outdated`,
    })
  // Adopt kept its undo records in the embedded store.
  const undo = dev?.records.filter(({ path }) => path.startsWith(`${ownFolder(hub.hub)}/undo/`)) ?? []
  const newest = new Map(served.entries.map((one) => [one.path, newestOf(one)]))
  const differing = dev?.entries.filter((one) => !isSameOrAbsent(newestOf(one), newest.get(one.path))) ?? []
  return describe(hub, { ...served, records: [...served.records, ...undo] }, service, differing)
}

async function readEmbedded(hub: OpenHub, { observer, signal }: OperationOptions): Promise<Content | undefined> {
  if (!hasStore(hub.run.home)) return undefined
  const { serveInMemoryCopy } = await import('../../../core/runtime/embedded/embedded.ts')
  const copy = await serveInMemoryCopy(asEmbedded(hub), observer)
  try {
    return await copy.asRoot((client) => readContent(hub, client, signal))
  } finally {
    await copy.close()
  }
}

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

export function nameAt({ hub }: OpenHub, { path }: Pick<Original, 'path'>): string {
  return locateInHub(hub, path)?.id ?? path
}

function describe(hub: OpenHub, content: Content, service: OldService | undefined, differing: Original[]): OldStore {
  const { entries, people } = content
  const where = service === undefined ? shown(hub.run.vault) : `the volume ${service.volume}`
  const valuesOf = (some: readonly Original[]): Store =>
    storeOf(
      some.flatMap((one) => {
        const [located, data] = [locateInHub(hub.hub, one.path), newestOf(one)]
        return located === undefined || data === undefined ? [] : { ...located, data }
      }),
    )
  const values = valuesOf(entries)
  const fromBackend = valuesOf(entries.filter(({ marks }) => FROM_BACKEND in marks))
  const all = entries.flatMap(({ path }) => locateInHub(hub.hub, path) ?? []).map(({ kind, id }) => `${kind}:${id}`)
  const deleted = new Set(all.filter((key) => !values.has(key)))
  const about = (names: readonly string[], text: string): Remark[] =>
    names.length === 0 ? [] : [{ where: names.join(', '), text }]
  const remarks = [
    {
      where,
      text: 'this store is kept. Tokens, secret IDs, the audit log, and mounts or policies that you added yourself do not move',
    },
    ...about(people, `people do not move; invite them again with ${plenum('people add')}`),
    ...about(
      entries.filter((one) => one.values.size < one.versions.length).map((one) => nameAt(hub, one)),
      'deleted versions do not move, and can be restored only in the old store',
    ),
    ...about(
      differing.map((one) => nameAt(hub, one)),
      `different in the embedded store of ${hub.environment}, which Airflow did not read; only the values of compose move`,
    ),
  ]
  const from = service === undefined ? 'embedded' : 'compose'
  return { ...content, from, service, where, values, fromBackend, deleted, addresses: [...values.keys()], remarks }
}
