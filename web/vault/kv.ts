/**
 * Requests to the KV engine. `readValues` is the only function that reads secret values, so the audit log shows exactly
 * who has seen a value.
 */
import type { JsonObject } from '../../src/airflow/connection.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import type { KvMount, KvState } from '../../src/core/store/index.ts'
import { catalogFolder } from '../../src/hub/formats/catalog-format.ts'
import { attribute, describeAuthor } from '../../src/hub/formats/change-authors.ts'
import { type ChangeRecord, readChangeRecord, recordOfOrigin } from '../../src/hub/formats/change-records.ts'
import type { IndexedVersion } from '../../src/hub/formats/entry-index.ts'
import type { CustomMetadata } from '../../src/hub/formats/marks.ts'
import { decodeSettings, settingsBody, type WireSettings } from '../../src/vault/kv2-settings.ts'
import type { History, Version, Written } from '../model/entry.ts'
import { fieldsOf } from '../model/fields.ts'
import { memoryOf } from './memory.ts'
import { expecting, type Method, CONFLICT_MESSAGE, RequestFailure } from './request.ts'
import { requestVault, sessions } from './session.ts'
import { hubIn, namePrefixIn, site } from './site.ts'

/** The maximum number of parallel requests. Browsers open at most six connections per server. */
export const MAX_PARALLEL_REQUESTS = 6

export interface Metadata extends WireSettings {
  readonly custom_metadata?: CustomMetadata | null
  readonly versions?: Record<
    string,
    { created_time: string; deletion_time: string; destroyed: boolean; created_by?: Actor; deleted_by?: Actor }
  >
}

type Actor = { readonly actor?: string } | null

export function kv(
  api: 'data' | 'metadata' | 'detailed-metadata' | 'subkeys' | 'delete' | 'undelete',
  path: string,
): string {
  return `${site.mount}/${api}/${path}`
}

/** Converts KV metadata to a history. Returns undefined if the path never had a version. */
export function historyOf(env: string, metadata: Metadata | undefined): History | undefined {
  const marks = metadata?.custom_metadata ?? {}
  const stored = Object.entries(metadata?.versions ?? {}).reverse()
  const parse = ([key, one]: (typeof stored)[number]): Version => {
    const [version, at] = [Number(key), Date.parse(one.created_time)]
    const deleted = { action: 'delete', version, at: Date.parse(one.deletion_time) } as const
    // With `delete_version_after`, the deletion time can be in the future, and the version is readable until then. The
    // browser's clock may be behind Vault's, so a time less than 5 minutes ahead still counts as deleted.
    const isDeleted = deleted.at < Date.now() + 300_000
    return {
      ...versionOf(env, {
        version,
        at,
        by: one.created_by?.actor || undefined,
        record: readChangeRecord(marks, { action: 'write', version, at }),
        state: one.destroyed ? 'destroyed' : isDeleted ? 'deleted' : 'there',
      }),
      deletion: isDeleted
        ? written(env, deleted.at, one.deleted_by?.actor || undefined, readChangeRecord(marks, deleted))
        : undefined,
    }
  }
  let versions: Version[] | undefined
  return (
    stored[0] && {
      ...parse(stored[0]),
      marks,
      // Parse older versions lazily: the entry list has thousands of histories and needs only the newest version of
      // each.
      get versions() {
        return (versions ??= stored.map(parse))
      },
    }
  )
}

export function versionOf(env: string, { version, at, by, record, state }: Omit<IndexedVersion, 'isMarked'>): Version {
  const origin = record?.origin
  return {
    number: version,
    ...written(env, at, by, record),
    origin: origin && written(env, origin.at, origin.by, recordOfOrigin(origin)),
    state,
  }
}

function written(env: string, at: number, actor: string | undefined, reported: ChangeRecord | undefined): Written {
  const { by } = attribute(actor, reported)
  return { at, by: describeAuthor(namePrefixIn(env), withoutMount(env, by), reported) || undefined, reported }
}

/** Removes the auth mount prefix that Vault adds to a user's name. */
function withoutMount(env: string, name: string | null): string | null {
  const { userpass } = hubIn(env)
  return name?.startsWith(`${userpass}-`) === true ? name.slice(userpass.length + 1) : name
}

export async function readHistory(env: string, path: string): Promise<History | undefined> {
  const history = historyOf(env, await readMetadata(env, path))
  memoryOf(env).histories.set(path, { history, at: Date.now() })
  return history
}

function readMetadata(env: string, path: string): Promise<Metadata | undefined> {
  return requestVault<Metadata>(env, 'GET', kv('metadata', path)).catch(expecting('absent'))
}

export async function readNames(env: string, path: string, version: Version | undefined): Promise<string[]> {
  if (version?.state !== 'there') return []
  const { subkeys } = await requestVault<{ subkeys: JsonObject }>(env, 'GET', kv('subkeys', path), {
    query: { version: String(version.number) },
  })
  return [...fieldsOf(subkeys).keys()]
}

/** Reads an entry's values. Version 0 means the current version. */
export async function readValues(env: string, path: string, version = 0): Promise<JsonObject> {
  return (
    await requestVault<{ data: JsonObject }>(env, 'GET', kv('data', path), {
      query: { version: String(version) },
      exact: true,
    })
  ).data
}

const FAILURES = { race: 'conflict', denied: 'denied', unavailable: 'lost' } as const

/**
 * Adapts an environment's KV engine for `core/store`. Failed requests are not resent: the user decides whether to
 * retry.
 */
export function kvMount(env: string, revocations?: KvMount['revocations']): KvMount {
  const post = (api: 'metadata' | 'delete' | 'undelete', path: string, body: Json) =>
    requestVault(env, 'POST', kv(api, path), { body })
  const write = async (method: Method, path: string, data: JsonObject, cas: number) => {
    const body = { data, options: { cas } }
    const response = await requestVault<{ version: number; created_time: string }>(env, method, kv('data', path), {
      body,
    })
    return { version: response.version, createdAt: Date.parse(response.created_time) }
  }
  const { vault } = hubIn(env)
  return {
    patchesMarks: true,
    resends: 'nothing',
    revocations,
    author: async () => ({ via: 'ui', ...sessions.get(env)?.identity }),
    isConnection: (path) => vault !== undefined && path.startsWith(`${vault.connections}/`),
    readState: (path) => readState(env, path),
    async readValue(path, wanted) {
      if (path.startsWith(`${catalogFolder(hubIn(env).hub)}/`)) return readChangeList(env, path)
      const metadata = await readMetadata(env, path)
      const history = historyOf(env, metadata)
      const version = wanted ?? history?.number ?? 0
      const createdAt = history?.versions.find(({ number }) => number === version)?.at
      const data = await readValues(env, path, version).catch(expecting('absent'))
      const marks = metadata?.custom_metadata ?? {}
      return { path, version, createdAt, marks, isLive: data !== undefined, data: data && sensitive(data) }
    },
    putData: (path, data, cas) => write('POST', path, data.reveal(), cas),
    patchData: (path, data, cas) => write('PATCH', path, data.reveal(), cas).catch(expecting('absent')),
    putMarks: (path, marks) => post('metadata', path, { custom_metadata: marks }),
    patchMarks: (path, marks) => requestVault(env, 'PATCH', kv('metadata', path), { body: { custom_metadata: marks } }),
    putSettings: (path, settings) => post('metadata', path, settingsBody(settings)),
    deleteVersions: (path, versions) => post('delete', path, { versions }),
    undeleteVersion: (path, version) => post('undelete', path, { versions: [version] }),
    failureOf: (error) =>
      error instanceof RequestFailure ? (FAILURES[error.reason as keyof typeof FAILURES] ?? 'other') : undefined,
    conflict: () => new RequestFailure('race', CONFLICT_MESSAGE),
  }
}

/**
 * Reads a project's list of recently changed entries. Uses only the `data/` endpoint, because users have no permission
 * to read the list's metadata.
 */
async function readChangeList(env: string, path: string): ReturnType<KvMount['readValue']> {
  const found = await requestVault<{ data: JsonObject; metadata: { version: number } }>(
    env,
    'GET',
    kv('data', path),
  ).catch(expecting('absent'))
  const data = found && sensitive(found.data)
  return {
    path,
    version: found?.metadata.version ?? 0,
    createdAt: undefined,
    marks: {},
    isLive: data !== undefined,
    data,
  }
}

async function readState(env: string, path: string): Promise<KvState> {
  const metadata = await readMetadata(env, path)
  const history = historyOf(env, metadata)
  const all = history?.versions.toReversed() ?? []
  const deletion = Object.values(metadata?.versions ?? {}).at(-1)?.deletion_time
  return {
    path,
    version: history?.number ?? 0,
    isLive: history?.state === 'there',
    marks: metadata?.custom_metadata ?? {},
    versions: all.map(({ number }) => number),
    writes: all.map(({ number, at }) => ({
      version: number,
      at,
      by: metadata?.versions?.[number]?.created_by?.actor || undefined,
    })),
    liveVersions: all.filter(({ state }) => state === 'there').map(({ number }) => number),
    settings: decodeSettings(metadata ?? {}),
    isUntimed: !deletion,
    deletedAt: deletion ? Date.parse(deletion) : undefined,
  }
}
