/**
 * Reads one secret from the source Vault, with all versions that still exist.
 *
 * If the latest version is deleted, the whole secret is treated as deleted: clients do not fall back to older versions.
 * If the token cannot read metadata, only the latest version is read.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import {
  readPlainSecret,
  readSecret,
  readSecretVersions,
  readVersions,
  type SecretSettings,
  type VaultClient,
  VaultError,
  VaultUsageError,
} from '../../../vault/index.ts'
import { stateOf } from '../../../vault/kv2-history.ts'
import { type KvVersion, otherVersion } from './listing.ts'

export interface RawVersion {
  /** The version number. Always 0 for KV version 1. */
  readonly version: number
  /** The creation time in Unix milliseconds. Undefined for KV version 1. */
  readonly createdAt: number | undefined
  readonly data: Sensitive<JsonObject>
}

export type RawSecret =
  | {
      readonly kind: 'found'
      readonly newest: RawVersion
      /** The earlier versions that still exist, oldest first. */
      readonly older: readonly RawVersion[]
      /** Numbers of versions that are deleted or destroyed. */
      readonly gone: readonly number[]
      readonly customMetadata: Readonly<Record<string, string>>
      readonly settings?: SecretSettings | undefined
      /** Whether the latest version has no scheduled deletion time. */
      readonly isUntimed?: boolean
      /**
       * Whether the token can read the secret's data but not its metadata. In that case, the older versions are
       * unknown.
       */
      readonly isNewestOnly: boolean
    }
  | { readonly kind: 'deleted'; readonly version: number; readonly destroyed: boolean; readonly standing: number }
  | { readonly kind: 'absent' }
  | {
      readonly kind: 'unreadable'
      readonly code: 'import-vault-denied' | 'import-vault-shape' | 'import-vault-path'
      readonly text: string
    }

export interface ReadOptions {
  readonly mount: string
  readonly version: KvVersion
  readonly withVersions: boolean
  readonly signal: AbortSignal | undefined
}

/**
 * Reads one secret. A problem that affects only this secret is returned in the result. Throws if Vault is unreachable
 * or sealed.
 */
export async function readRawSecret(client: VaultClient, path: string, options: ReadOptions): Promise<RawSecret> {
  try {
    return await (options.version === 2 ? readVersioned : readPlain)(client, path, options)
  } catch (error) {
    if (error instanceof VaultUsageError)
      return {
        kind: 'unreadable',
        code: 'import-vault-path',
        text: "the secret's path is not valid in a Vault request",
      }
    if (!(error instanceof VaultError)) throw error
    if (error.code === 'vault-denied')
      return {
        kind: 'unreadable',
        code: 'import-vault-denied',
        text: 'the token does not have permission to read this secret',
      }
    if (error.code === 'vault-malformed-answer')
      return { kind: 'unreadable', code: 'import-vault-shape', text: error.message }
    if (error.code === 'vault-too-large')
      return { kind: 'unreadable', code: 'import-vault-shape', text: 'the secret is too large to read' }
    throw error
  }
}

async function readPlain(client: VaultClient, path: string, { mount, signal }: ReadOptions): Promise<RawSecret> {
  const data = await readPlainSecret(client, mount, path, signal, true)
  if (data === undefined) return { kind: 'absent' }
  // Detect a KV version 2 mount that is being read as version 1. On such a mount, reading a path under `metadata/`
  // returns `versions` and `current_version` instead of a secret.
  const { versions, current_version: current } = data.reveal()
  if (typeof versions === 'object' && typeof current === 'number') throw otherVersion(mount, 2)
  const newest = { version: 0, createdAt: undefined, data }
  return { kind: 'found', newest, older: [], gone: [], customMetadata: {}, isNewestOnly: false }
}

async function readVersioned(client: VaultClient, path: string, options: ReadOptions): Promise<RawSecret> {
  const { mount, withVersions, signal } = options
  const metadata = await metadataOf(client, path, options)
  const isNewestOnly = metadata === 'denied'
  if (metadata === undefined) return { kind: 'absent' }
  const [version, versions] = isNewestOnly ? [undefined, []] : [metadata.currentVersion, metadata.versions]
  const newest = await readSecret(client, mount, path, { version, exactNumbers: true, signal })
  const before = versions.filter((one) => one.version !== version)
  if (newest.kind === 'absent') return newest
  if (newest.kind === 'deleted') {
    const standing = before.filter((one) => stateOf(one) === 'kept').length
    return { kind: 'deleted', version: newest.version, destroyed: newest.destroyed, standing }
  }
  const { found: older, gone } = await readVersions(client, mount, path, withVersions ? before : [], signal)
  const { customMetadata } = newest
  return {
    kind: 'found',
    newest,
    older,
    gone,
    customMetadata,
    isNewestOnly,
    settings: isNewestOnly ? undefined : metadata.settings,
    isUntimed: !isNewestOnly && metadata.versions.at(-1)?.deletedAt === undefined,
  }
}

async function metadataOf(client: VaultClient, path: string, { mount, signal }: ReadOptions) {
  try {
    return await readSecretVersions(client, mount, path, signal)
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-denied') return 'denied'
    throw error
  }
}
