/**
 * Reads and writes secrets of KV version 2. Callers give mount and path separately; this file puts `data/` or
 * `metadata/` between them.
 *
 * Invariant: the data of a secret are wrapped in `Sensitive` as soon as they are decoded.
 *
 * `kv2-mount.ts` writes data, and `kv2-unread.ts` has what needs no right to read values. Left out:
 * destroying versions and mount settings.
 */
import { type Bound, mapBounded } from '../base/concurrency/index.ts'
import { sensitive } from '../base/sensitive/index.ts'
import { ask, askForChildren } from './ask.ts'
import type { Field } from './decode.ts'
import { VaultError } from './errors.ts'
import type { KvWritten, SecretData } from './kv-mount.ts'
import { decodeSettings, type SecretSettings } from './kv2-settings.ts'
import { encodeFolder, encodePath } from './path.ts'
import type { VaultRequester } from './requester.ts'

export type SecretRead =
  | {
      readonly kind: 'found'
      readonly data: SecretData
      readonly version: number
      /** Unix ms. */
      readonly createdAt: number
      /** Unix ms. When Vault will delete this version, because of `delete_version_after`. */
      readonly expiresAt?: number
      readonly customMetadata: Readonly<Record<string, string>>
    }
  | {
      /** The version exists, but its data are deleted. Check-and-set still counts this version. */
      readonly kind: 'deleted'
      readonly version: number
      readonly destroyed: boolean
      /** Unix ms. When it was deleted; when it was created, for a version that was destroyed without being deleted. */
      readonly changedAt: number
      /** Its times show that `delete_version_after` deleted it. They do not for a version that was once undeleted. */
      readonly isExpired?: true
      readonly customMetadata: Readonly<Record<string, string>>
    }
  | { readonly kind: 'absent' }

export interface SecretMetadata {
  /** 0 when metadata was written before any data. */
  readonly currentVersion: number
  /** Unix ms. */
  readonly updatedAt: number
  readonly customMetadata: Readonly<Record<string, string>>
}

export interface SecretVersion {
  readonly version: number
  /** Unix ms. */
  readonly createdAt: number
  /** Unix ms. May be in the future (`delete_version_after`); until then the version can be read. */
  readonly deletedAt: number | undefined
  /** Set if `delete_version_after` is known to have set `deletedAt`. */
  readonly isScheduled?: true
  readonly destroyed: boolean
  /** Who wrote it, where the server records that. */
  readonly createdBy?: string
  /** The identity of its writer, where the server records that and the token had one. */
  readonly createdByEntity?: string
  /** Whether a request deleted it. Only HashiCorp Vault 1.21 and later record that. */
  readonly isDeletedByRequest?: boolean
  /** Who sent that request, and the entity of their token. */
  readonly deletedBy?: string
  readonly deletedByEntity?: string
}

export interface SecretVersions extends SecretMetadata {
  /** The oldest first. */
  readonly versions: readonly SecretVersion[]
  /** Those that the secret has of its own. Not there when its mount decides all. */
  readonly settings?: SecretSettings
}

export interface ReadSecretOptions {
  /** Default: the newest. */
  readonly version?: number | undefined
  /** As in `VaultRequestOptions`, for data that are passed on unchanged. Default false. */
  readonly exactNumbers?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export async function readSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  options: ReadSecretOptions = {},
): Promise<SecretRead> {
  const { version, exactNumbers, signal } = options
  const query = version === undefined ? {} : { version: String(version) }
  const reply = await ask(client, 'GET', inMount(mount, 'data', path), { query, exactNumbers, signal })
  const data = reply.body.at('data')
  const read = data.optional()
  if (reply.status === 404) return read === undefined ? { kind: 'absent' } : decodeDeleted(data.at('metadata'))
  const metadata = data.at('metadata')
  const deletion = metadata.at('deletion_time').optional()
  return {
    ...(deletion === undefined || deletion.string() === '' ? {} : { expiresAt: deletion.time() }),
    kind: 'found',
    data: sensitive(data.at('data').record()),
    version: metadata.at('version').count(),
    createdAt: metadata.at('created_time').time(),
    customMetadata: metadata.at('custom_metadata').stringMap(),
  }
}

/**
 * Returns fields of a secret as plain strings, for a program that cannot go on without them. They come from one read,
 * and so from one version. Throws 'vault-no-field' when one is missing or is not a string. Plain strings show up when
 * printed; `readSecret` keeps them wrapped.
 */
export async function readFields<const Name extends string>(
  client: VaultRequester,
  mount: string,
  path: string,
  names: readonly Name[],
  signal?: AbortSignal,
): Promise<Readonly<Record<Name, string>>> {
  const secret = await readSecret(client, mount, path, { signal })
  const call = { method: 'GET', path: inMount(mount, 'data', path), address: client.address } as const
  const missing = (what: string): VaultError => new VaultError('vault-no-field', `${mount}/${path}: ${what}`, call)
  if (secret.kind === 'absent') throw missing('there is no such secret')
  if (secret.kind === 'deleted') throw missing(`its newest version, ${secret.version}, is deleted`)
  const data = new Map(Object.entries(secret.data.reveal()))
  const fields = names.map((name) => {
    const value = data.get(name)
    if (typeof value === 'string') return [name, value]
    throw missing(
      value === undefined ? `it has no field ${name}` : `its field ${name} is not text; readSecret returns it as it is`,
    )
  })
  return Object.fromEntries(fields)
}

/** Soft-deletes whatever version is the newest by then. Does nothing when there is none. */
export async function deleteSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'DELETE', inMount(mount, 'data', path), { signal, retry: false })
}

/** Soft-deletes exactly this version, or these: a newer one that was written meanwhile stays. */
export async function deleteSecretVersion(
  client: VaultRequester,
  mount: string,
  path: string,
  version: number | readonly number[],
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', inMount(mount, 'delete', path), { body: { versions: [version].flat() }, signal })
}

/** Undoes a soft delete. A destroyed version stays destroyed, without an error. */
export async function undeleteSecretVersion(
  client: VaultRequester,
  mount: string,
  path: string,
  version: number,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', inMount(mount, 'undelete', path), { body: { versions: [version] }, signal })
}

/** Removes every version of the secret and all that Vault knows of it, for good. Does nothing when there is none. */
export async function removeSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'DELETE', inMount(mount, 'metadata', path), { signal })
}

/** Replaces the custom metadata as a whole (at most 64 keys of 128 bytes, values of 1 to 512). */
export async function writeCustomMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  metadata: Readonly<Record<string, string>>,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', inMount(mount, 'metadata', path), { body: { custom_metadata: metadata }, signal })
}

/**
 * Creates the metadata of a secret that has none yet. The request sets only `cas_required: false`, which is the
 * default, so that existing custom metadata stay as they are.
 */
export async function createMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', inMount(mount, 'metadata', path), { body: { cas_required: false }, signal })
}

/**
 * Changes the given keys of the custom metadata and keeps the others; null removes a key. Vault does this in one step,
 * so that two writers of different keys do not overwrite each other. Returns false when there is no such secret.
 */
export async function patchCustomMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  changes: Readonly<Record<string, string | null>>,
  signal?: AbortSignal,
): Promise<boolean> {
  const body = { custom_metadata: changes }
  const reply = await ask(client, 'PATCH', inMount(mount, 'metadata', path), { body, signal })
  return reply.status !== 404
}

export async function readMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<SecretMetadata | undefined> {
  const data = await askForMetadata(client, mount, path, signal)
  return data === undefined ? undefined : decodeMetadata(data)
}

/** Like `readMetadata`, with every version that Vault still knows, the oldest first. */
export async function readSecretVersions(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<SecretVersions | undefined> {
  const data = await askForMetadata(client, mount, path, signal)
  return data === undefined ? undefined : decodeVersions(data)
}

export function decodeWritten(data: Field): KvWritten {
  return { version: data.at('version').count(), createdAt: data.at('created_time').optional()?.time() }
}

export function decodeVersions(data: Field): SecretVersions {
  const versions = data.at('versions')
  const decoded = Object.keys(versions.record()).map((name) => decodeVersion(name, versions.at(name)))
  return { ...decodeMetadata(data), ...ownSettings(data), versions: decoded.sort((a, b) => a.version - b.version) }
}

/** Returns the direct children of a folder (`''`: of the mount). Names of folders end with `/`. */
export async function listSecrets(
  client: VaultRequester,
  mount: string,
  prefix: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const path = prefix === '' ? `${encodeFolder(mount)}/metadata` : inMount(mount, 'metadata', prefix)
  return askForChildren(client, path, signal)
}

/**
 * Returns the paths of all secrets below a folder, relative to it and in code-unit order. Lists breadth first, with at
 * most `concurrency` requests at once. The first failure stops it.
 */
export async function listAllSecrets(
  client: VaultRequester,
  mount: string,
  prefix: string,
  options: { readonly concurrency: Bound; readonly signal?: AbortSignal | undefined },
): Promise<string[]> {
  const base = prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`
  const found: string[] = []
  let level = ['']
  while (level.length > 0) {
    const listed = await mapBounded(level, options.concurrency, async (folder) => {
      const keys = await listSecrets(client, mount, `${base}${folder}`, options.signal)
      return keys.map((key) => `${folder}${key}`)
    })
    const children = listed.flat()
    found.push(...children.filter((child) => !child.endsWith('/')))
    level = children.filter((child) => child.endsWith('/'))
  }
  return found.sort()
}

export function inMount(
  mount: string,
  kind: 'data' | 'metadata' | 'delete' | 'undelete' | 'subkeys' | 'detailed-metadata',
  path: string,
): string {
  const below = kind === 'metadata' ? encodeFolder(path) : encodePath(path)
  return `${encodeFolder(mount)}/${kind}/${below}`
}

async function askForMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  signal: AbortSignal | undefined,
): Promise<Field | undefined> {
  const reply = await ask(client, 'GET', inMount(mount, 'metadata', path), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data')
}

function decodeMetadata(data: Field): SecretMetadata {
  return {
    currentVersion: data.at('current_version').count(),
    updatedAt: data.at('updated_time').time(),
    customMetadata: data.at('custom_metadata').stringMap(),
  }
}

function ownSettings(data: Field): Pick<SecretVersions, 'settings'> {
  const settings = decodeSettings({
    max_versions: data.at('max_versions').optional()?.count(),
    cas_required: data.at('cas_required').optional()?.boolean(),
    delete_version_after: data.at('delete_version_after').optional()?.string(),
  })
  return Object.keys(settings).length === 0 ? {} : { settings }
}

function decodeVersion(name: string, version: Field): SecretVersion {
  const deletion = version.at('deletion_time')
  const writer = version.at('created_by').optional()
  const [actor, entity] = ['actor', 'entity_id'].map((key) => writer?.at(key).optional()?.string())
  const deleter = version.at('deleted_by').optional()
  const [deletedBy, deletedByEntity] = ['actor', 'entity_id'].map((key) => deleter?.at(key).optional()?.string())
  const recordsDeleter = writer !== undefined && 'deleted_by' in version.record()
  const isRequested = recordsDeleter ? deleter !== undefined : undefined
  const isScheduled =
    deletion.string() !== '' && (isRequested === false || isWholeSecondsLater(version.at('created_time'), deletion))
  return {
    ...(isScheduled ? { isScheduled } : {}),
    ...(actor ? { createdBy: actor } : {}),
    ...(entity ? { createdByEntity: entity } : {}),
    ...(deletedBy ? { deletedBy } : {}),
    ...(deletedByEntity ? { deletedByEntity } : {}),
    ...(isRequested === undefined ? {} : { isDeletedByRequest: isRequested }),
    version: /^[1-9]\d{0,14}$/.test(name) ? Number(name) : version.refuse('under the number of a version'),
    createdAt: version.at('created_time').time(),
    deletedAt: deletion.string() === '' ? undefined : deletion.time(),
    destroyed: version.at('destroyed').boolean(),
  }
}

function decodeDeleted(metadata: Field): SecretRead {
  const deletion = metadata.at('deletion_time').string()
  return {
    ...(deletion !== '' && isTimed(metadata.at('created_time'), metadata.at('deletion_time'))
      ? { isExpired: true }
      : {}),
    kind: 'deleted',
    version: metadata.at('version').count(),
    destroyed: metadata.at('destroyed').boolean(),
    changedAt: metadata.at(deletion === '' ? 'created_time' : 'deletion_time').time(),
    customMetadata: metadata.at('custom_metadata').stringMap(),
  }
}

/** With milliseconds alone, as on the embedded server, whole seconds may be chance, so there it takes whole minutes. */
function isTimed(created: Field, deleted: Field): boolean {
  const life = deleted.time() - created.time()
  return isWholeSecondsLater(created, deleted) && (fractionOf(created).length > 3 || life % 60_000 === 0)
}

/** `delete_version_after` adds whole seconds to the time of creation. */
function isWholeSecondsLater(created: Field, deleted: Field): boolean {
  return deleted.time() > created.time() && fractionOf(created) === fractionOf(deleted)
}

function fractionOf(time: Field): string {
  return /\.(\d+)/.exec(time.string())?.[1] ?? ''
}
