/**
 * Reads and writes KV v2 secrets. Callers pass the mount and the path separately, and this file inserts `data/` or
 * `metadata/` between them.
 *
 * Invariant: a secret's data is wrapped in `Sensitive` as soon as it is decoded.
 *
 * Data writes are in `kv2-mount.ts`, and operations that need no read permission are in `kv2-no-read.ts`. Not supported:
 * destroying versions, and mount settings.
 */
import { type ConcurrencyLimit, mapBounded } from '../base/concurrency/index.ts'
import { sensitive } from '../base/sensitive/index.ts'
import { requestVault, requestChildren } from './typed-request.ts'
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
      /** When the version was written, in Unix ms. */
      readonly createdAt: number
      /** When Vault will delete this version because of `delete_version_after`, in Unix ms. */
      readonly expiresAt?: number
      readonly customMetadata: Readonly<Record<string, string>>
    }
  | {
      /** The version exists, but its data is deleted. Check-and-set still uses its version number. */
      readonly kind: 'deleted'
      readonly version: number
      readonly destroyed: boolean
      /**
       * The deletion time in Unix ms. A version that was destroyed directly has no deletion time, so its creation time
       * is used.
       */
      readonly changedAt: number
      /**
       * Set if `delete_version_after` deleted the version. This is inferred from the version's timestamps, which does
       * not work once a version has been undeleted.
       */
      readonly isExpired?: true
      readonly customMetadata: Readonly<Record<string, string>>
    }
  | { readonly kind: 'absent' }

export interface SecretMetadata {
  /** The latest version number, or 0 if the secret has metadata but no data yet. */
  readonly currentVersion: number
  /** When the secret was last updated, in Unix ms. */
  readonly updatedAt: number
  readonly customMetadata: Readonly<Record<string, string>>
}

export interface SecretVersion {
  readonly version: number
  /** When the version was written, in Unix ms. */
  readonly createdAt: number
  /**
   * The deletion time in Unix ms. With `delete_version_after` it can be in the future, and the version is readable
   * until then.
   */
  readonly deletedAt: number | undefined
  /** Set if `deletedAt` is known to come from `delete_version_after`. */
  readonly isScheduled?: true
  readonly destroyed: boolean
  /** Who wrote the version, if the server records it. */
  readonly createdBy?: string
  /**
   * The entity ID of the token that wrote the version. Absent if the token had no entity or the server does not record
   * writers.
   */
  readonly createdByEntity?: string
  /**
   * Whether the version was deleted explicitly instead of expiring. HashiCorp Vault 1.21 and later record this, and
   * other servers do not.
   */
  readonly isDeletedByRequest?: boolean
  /** Who deleted the version. `deletedByEntity` is the entity ID of their token. */
  readonly deletedBy?: string
  readonly deletedByEntity?: string
}

export interface SecretVersions extends SecretMetadata {
  /** The secret's versions, oldest first. */
  readonly versions: readonly SecretVersion[]
  /** When the secret was created, in Unix ms. Set only once Vault has dropped version 1. */
  readonly createdAt?: number | undefined
  /** The settings that override the mount's defaults. Omitted if the secret overrides none. */
  readonly settings?: SecretSettings
}

export interface ReadSecretOptions {
  /** The name of a parameter that Vault ignores, but writes to its audit log. */
  readonly mark?: string | undefined
  /** The version to read. Default: the latest. */
  readonly version?: number | undefined
  /**
   * Preserves numbers that JavaScript would alter, such as `1.0` (see `VaultRequestOptions`). Use it for data that must
   * be passed on unchanged. Default false.
   */
  readonly exactNumbers?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export async function readSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  options: ReadSecretOptions = {},
): Promise<SecretRead> {
  const { version, exactNumbers, mark, signal } = options
  const query = { ...(version !== undefined && { version: String(version) }), ...(mark && { [mark]: '' }) }
  const reply = await requestVault(client, 'GET', inMount(mount, 'data', path), { query, exactNumbers, signal })
  const data = reply.body.at('data')
  const read = data.optional()
  if (reply.status === 404) return read === undefined ? { kind: 'absent' } : decodeDeleted(data.at('metadata'))
  const metadata = data.at('metadata')
  const deletion = metadata.at('deletion_time').optional()
  return {
    kind: 'found',
    data: sensitive(data.at('data').record()),
    version: metadata.at('version').count(),
    createdAt: metadata.at('created_time').time(),
    customMetadata: metadata.at('custom_metadata').stringMap(),
    ...(deletion === undefined || deletion.string() === '' ? {} : { expiresAt: deletion.time() }),
  }
}

/**
 * Returns required fields of a secret as plain strings. All fields come from a single read, and so from the same
 * version. Throws 'vault-no-field' if a field is missing or is not a string. Plain strings are visible when printed;
 * use `readSecret` to keep the values wrapped.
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
  if (secret.kind === 'absent') throw missing('secret not found')
  if (secret.kind === 'deleted') throw missing(`the latest version (${secret.version}) is deleted`)
  const data = new Map(Object.entries(secret.data.reveal()))
  const fields = names.map((name) => {
    const value = data.get(name)
    if (typeof value === 'string') return [name, value]
    throw missing(
      value === undefined
        ? `field ${name} not found`
        : `field ${name} is not a string; use readSecret to read other types`,
    )
  })
  return Object.fromEntries(fields)
}

/**
 * Soft-deletes whichever version is the latest when Vault handles the request. Does nothing if the secret does not
 * exist.
 */
export async function deleteSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'DELETE', inMount(mount, 'data', path), { signal, retry: false })
}

/**
 * Soft-deletes the specified versions and no others. If a newer version was written in the meantime, it is not
 * affected.
 */
export async function deleteSecretVersion(
  client: VaultRequester,
  mount: string,
  path: string,
  version: number | readonly number[],
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', inMount(mount, 'delete', path), { body: { versions: [version].flat() }, signal })
}

/** Undoes a soft delete. Silently does nothing if the version was destroyed. */
export async function undeleteSecretVersion(
  client: VaultRequester,
  mount: string,
  path: string,
  version: number,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', inMount(mount, 'undelete', path), { body: { versions: [version] }, signal })
}

/** Permanently deletes the data of these versions. */
export async function destroySecretVersions(
  client: VaultRequester,
  mount: string,
  path: string,
  versions: readonly number[],
): Promise<void> {
  await requestVault(client, 'POST', inMount(mount, 'destroy', path), { body: { versions: [...versions] } })
}

/** Permanently deletes all versions and metadata of a secret. Does nothing if the secret does not exist. */
export async function removeSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'DELETE', inMount(mount, 'metadata', path), { signal })
}

/**
 * Replaces all custom metadata. Vault allows up to 64 keys of at most 128 bytes each, with values of 1 to 512 bytes.
 */
export async function writeCustomMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  metadata: Readonly<Record<string, string>>,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', inMount(mount, 'metadata', path), { body: { custom_metadata: metadata }, signal })
}

/**
 * Updates the specified keys of the custom metadata and leaves the others unchanged; null removes a key. The update is
 * atomic, so concurrent writers of different keys do not overwrite each other. Returns false if the secret does not
 * exist.
 */
export async function patchCustomMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  changes: Readonly<Record<string, string | null>>,
  signal?: AbortSignal,
): Promise<boolean> {
  const body = { custom_metadata: changes }
  const reply = await requestVault(client, 'PATCH', inMount(mount, 'metadata', path), { body, signal })
  return reply.status !== 404
}

export async function readMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<SecretMetadata | undefined> {
  const data = await requestMetadata(client, mount, path, signal)
  return data === undefined ? undefined : decodeMetadata(data)
}

/** Like `readMetadata`, but also returns every version that Vault still lists, oldest first. */
export async function readSecretVersions(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<SecretVersions | undefined> {
  const data = await requestMetadata(client, mount, path, signal)
  return data === undefined ? undefined : decodeVersions(data)
}

export function decodeWritten(data: Field): KvWritten {
  return { version: data.at('version').count(), createdAt: data.at('created_time').optional()?.time() }
}

export function decodeVersions(data: Field): SecretVersions {
  const versions = data.at('versions')
  const decoded = Object.keys(versions.record()).map((name) => decodeVersion(name, versions.at(name)))
  decoded.sort((a, b) => a.version - b.version)
  const created = (decoded[0]?.version ?? 1) > 1 && { createdAt: data.at('created_time').optional()?.time() }
  return { ...decodeMetadata(data), ...ownSettings(data), ...created, versions: decoded }
}

/** Returns the direct children of a folder, or of the mount if `prefix` is empty. Folder names end with `/`. */
export async function listSecrets(
  client: VaultRequester,
  mount: string,
  prefix: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const path = prefix === '' ? `${encodeFolder(mount)}/metadata` : inMount(mount, 'metadata', prefix)
  return requestChildren(client, path, signal)
}

/**
 * Returns the relative paths of all secrets under a folder, sorted by code unit. Lists folders breadth first, with at
 * most `concurrency` requests in flight, and stops at the first failure.
 */
export async function listAllSecrets(
  client: VaultRequester,
  mount: string,
  prefix: string,
  options: { readonly concurrency: ConcurrencyLimit; readonly signal?: AbortSignal | undefined },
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
  kind: 'data' | 'metadata' | 'delete' | 'undelete' | 'destroy' | 'subkeys' | 'detailed-metadata',
  path: string,
): string {
  const below = kind === 'metadata' ? encodeFolder(path) : encodePath(path)
  return `${encodeFolder(mount)}/${kind}/${below}`
}

async function requestMetadata(
  client: VaultRequester,
  mount: string,
  path: string,
  signal: AbortSignal | undefined,
): Promise<Field | undefined> {
  const reply = await requestVault(client, 'GET', inMount(mount, 'metadata', path), { signal })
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
    version: /^[1-9]\d{0,14}$/.test(name) ? Number(name) : version.refuse('keyed by a version number'),
    createdAt: version.at('created_time').time(),
    deletedAt: deletion.string() === '' ? undefined : deletion.time(),
    destroyed: version.at('destroyed').boolean(),
  }
}

function decodeDeleted(metadata: Field): SecretRead {
  const deletion = metadata.at('deletion_time').string()
  return {
    ...(deletion !== '' && isScheduledDeletion(metadata.at('created_time'), metadata.at('deletion_time'))
      ? { isExpired: true }
      : {}),
    kind: 'deleted',
    version: metadata.at('version').count(),
    destroyed: metadata.at('destroyed').boolean(),
    changedAt: metadata.at(deletion === '' ? 'created_time' : 'deletion_time').time(),
    customMetadata: metadata.at('custom_metadata').stringMap(),
  }
}

/**
 * Infers from a version's timestamps whether `delete_version_after` scheduled its deletion. A scheduled deletion is a
 * whole number of seconds after the version's creation.
 *
 * With millisecond precision, one manual deletion in a thousand would match by chance. The embedded server avoids such
 * times when it deletes a version, but a store may contain some, so only a whole number of minutes counts there.
 */
function isScheduledDeletion(created: Field, deleted: Field): boolean {
  const life = deleted.time() - created.time()
  return isWholeSecondsLater(created, deleted) && (fractionOf(created).length > 3 || life % 60_000 === 0)
}

/** Checks whether the time from creation to deletion is a whole number of seconds. */
function isWholeSecondsLater(created: Field, deleted: Field): boolean {
  return deleted.time() > created.time() && fractionOf(created) === fractionOf(deleted)
}

function fractionOf(time: Field): string {
  return /\.(\d+)/.exec(time.string())?.[1] ?? ''
}
