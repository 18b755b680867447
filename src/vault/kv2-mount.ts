/** Implements `KvMount` on top of `VaultClient`. Also provides `writeSecret`, which uses this implementation. */
import type { Json } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import { VaultError } from './errors.ts'
import { type KvMount, type KvState, type SecretData, writeChecked } from './kv-mount.ts'
import { stateOf, writeSecretSettings } from './kv2-history.ts'
import { patchSecret } from './kv2-no-read.ts'
import {
  decodeWritten,
  deleteSecretVersion,
  inMount,
  patchCustomMetadata,
  readSecret,
  readSecretVersions,
  type SecretVersions,
  undeleteSecretVersion,
  writeCustomMetadata,
} from './kv2.ts'
import type { VaultRequester } from './requester.ts'

/** Options for checking a change, recording who made it, and notifying the caller of it. */
export interface Recording extends Pick<KvMount, 'author' | 'isConnection' | 'revocations'> {
  /** Called after each request that changes a secret. */
  readonly onChange?: ((path: string) => void) | undefined
}

export interface KvMountOptions extends Recording {
  /** See `KvMount`. Default false. */
  readonly patchesMarks?: boolean
  readonly signal?: AbortSignal | undefined
}

export function kvMount(client: VaultRequester, mount: string, options: KvMountOptions = {}): KvMount {
  const { patchesMarks = false, author, isConnection, revocations, onChange, signal } = options
  const changing = async <T>(path: string, request: Promise<T>): Promise<T> => {
    const response = await request
    onChange?.(path)
    return response
  }
  return {
    patchesMarks,
    author,
    isConnection,
    revocations,
    resends: client.repeatsCheckedWrites ? 'everything' : 'metadata',
    readState: async (path) => kvState(path, await readSecretVersions(client, mount, path, signal)),
    async readValue(path, version) {
      const read = await readSecret(client, mount, path, { version, exactNumbers: true, signal })
      if (read.kind === 'absent') return { path, version: 0, isLive: false, marks: {}, data: undefined }
      const { data, createdAt } = read.kind === 'found' ? read : {}
      return { path, version: read.version, isLive: data !== undefined, marks: read.customMetadata, data, createdAt }
    },
    async putData(path, data, cas) {
      const body = data.map((clear): Json => ({ data: clear, options: { cas } }))
      const reply = await changing(
        path,
        requestVault(client, 'POST', inMount(mount, 'data', path), { body, signal, retry: 'checked' }),
      )
      return decodeWritten(reply.body.at('data'))
    },
    patchData: (path, patch, cas) => changing(path, patchSecret(client, mount, path, patch, cas)),
    putMarks: (path, marks) => changing(path, writeCustomMetadata(client, mount, path, marks, signal)),
    patchMarks: (path, changes) => changing(path, patchCustomMetadata(client, mount, path, changes, signal)),
    putSettings: (path, settings) => writeSecretSettings(client, mount, path, settings),
    deleteVersions: (path, versions) => changing(path, deleteSecretVersion(client, mount, path, versions, signal)),
    undeleteVersion: (path, version) => changing(path, undeleteSecretVersion(client, mount, path, version, signal)),
    failureOf(error) {
      if (!(error instanceof VaultError)) return undefined
      if (error.effect === 'unknown') return 'lost'
      return error.code === 'vault-cas-mismatch' ? 'conflict' : error.code === 'vault-denied' ? 'denied' : 'other'
    },
    conflict(path) {
      const call = { method: 'POST', path: inMount(mount, 'data', path), address: client.address } as const
      return new VaultError(
        'vault-cas-mismatch',
        `${mount}/${path}: the secret was modified concurrently; read it again before writing`,
        call,
      )
    },
  }
}

export function kvState(path: string, stored: SecretVersions | undefined): KvState {
  const { currentVersion: version = 0, customMetadata: marks = {}, settings = {}, versions: all = [] } = stored ?? {}
  const versions = all.map((one) => one.version)
  const liveVersions = all.filter((one) => stateOf(one) === 'kept').map((one) => one.version)
  const deletedAt = all.at(-1)?.deletedAt
  const isLive = liveVersions.includes(version)
  return {
    path,
    version,
    isLive,
    marks,
    versions,
    writes: all.map((one) => ({ version: one.version, at: one.createdAt, by: one.createdBy })),
    liveVersions,
    settings,
    isUntimed: deletedAt === undefined,
    deletedAt,
  }
}

/**
 * Writes a new version with check-and-set. `cas` is the expected current version, or 0 if the secret must not exist
 * yet. Throws 'vault-cas-mismatch' if the current version differs. For any other VaultError, `effect` shows whether the
 * write may have been applied.
 *
 * After a lost response, this function reads the secret. If version `cas + 1` contains exactly this data, the write
 * succeeded. If the secret is unchanged and the client has the `cluster` option, the write is retried.
 */
export async function writeSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  data: SecretData,
  cas: number,
  signal?: AbortSignal,
): Promise<{ version: number }> {
  return { version: (await writeChecked(kvMount(client, mount, { signal }), path, data, cas)).version }
}
