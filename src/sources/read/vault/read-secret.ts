/**
 * Reads one secret of another Vault, with all its versions that still exist.
 *
 * Only the newest version decides whether there is a secret: if it is deleted nobody sees the secret, even where older
 * versions exist. With a token that may not read metadata, only the newest version is read.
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
  /** 0 for KV version 1. */
  readonly version: number
  /** Unix ms; undefined for KV version 1. */
  readonly createdAt: number | undefined
  readonly data: Sensitive<JsonObject>
}

export type RawSecret =
  | {
      readonly kind: 'found'
      readonly newest: RawVersion
      /** Those before the newest that still stand, the oldest first. */
      readonly older: readonly RawVersion[]
      /** Numbers of versions that are deleted or destroyed. */
      readonly gone: readonly number[]
      readonly customMetadata: Readonly<Record<string, string>>
      readonly settings?: SecretSettings | undefined
      /** The newest version has no deletion time. */
      readonly isUntimed?: boolean
      /** The token may read the data and not the metadata: older versions are not known. */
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

/** A problem of this secret alone is part of the result. An unreachable or sealed Vault throws. */
export async function readRawSecret(client: VaultClient, path: string, options: ReadOptions): Promise<RawSecret> {
  try {
    return await (options.version === 2 ? readVersioned : readPlain)(client, path, options)
  } catch (error) {
    if (error instanceof VaultUsageError)
      return { kind: 'unreadable', code: 'import-vault-path', text: 'its path cannot be asked for' }
    if (!(error instanceof VaultError)) throw error
    if (error.code === 'vault-denied')
      return { kind: 'unreadable', code: 'import-vault-denied', text: 'the token may not read it' }
    if (error.code === 'vault-malformed-answer')
      return { kind: 'unreadable', code: 'import-vault-shape', text: error.message }
    if (error.code === 'vault-too-large')
      return { kind: 'unreadable', code: 'import-vault-shape', text: 'it is too large to read' }
    throw error
  }
}

async function readPlain(client: VaultClient, path: string, { mount, signal }: ReadOptions): Promise<RawSecret> {
  const data = await readPlainSecret(client, mount, path, signal, true)
  if (data === undefined) return { kind: 'absent' }
  // These are the fields of KV version 2's metadata, so the mount is of that version and was read below metadata/.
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
