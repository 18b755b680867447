/**
 * The KV version 2 storage format. Everything is stored in the mount's view of the barrier, so values and names are
 * encrypted.
 *
 *     config                   JSON  {"format":1,"max_versions":0,"cas_required":false,"delete_version_after":0}
 *
 *     meta/<path>              JSON  {"format":1,"revision":R,"current":2,"oldest":0,"created":ms,"updated":ms,
 *                                     "max_versions":0,"cas_required":false,"delete_version_after":0,
 *                                     "custom_metadata":null | [["key","value"], ...],
 *                                     "versions":[[version, created, deletion | null, destroyed, revision, by], ...],
 *                                     "by":{"actor":…}}       `by` is optional, here and in `versions`
 *
 *     mark/<path>              +--------+---------------------+
 *                              | 1      | R, 8 bytes          |     big-endian
 *                              +--------+---------------------+
 *
 *     data/<path>/<version>    +--------+---------------------+---------------------------+
 *                              | 1      | version's revision  | the document, JSON, UTF-8 |
 *                              +--------+---------------------+---------------------------+
 *
 * The first byte, or `format`, is the format version. The last segment of a data key is always the version number, so
 * the values of `a` cannot collide with those of `a/1`.
 *
 * Invariant (security statement S46): an attacker with write access to the disk cannot roll back a single entry without
 * the engine detecting the rollback. `meta` and `mark` must have the same revision, and each value must have the
 * revision that `meta` records for its version. All three are written in one atomic commit.
 */
import type { Attribution, KeyMetadata, MountConfig, VersionMetadata } from './versions.ts'

/** The stored data is inconsistent or has an unsupported format. */
export class KvStorageError extends Error {
  readonly code = 'kv-storage'
}

const FORMAT = 1
const HEADER_BYTES = 9

export const CONFIG_KEY = 'config'

export function metaKey(path: string): string {
  return `meta/${path}`
}
export function markKey(path: string): string {
  return `mark/${path}`
}
export function valueKey(path: string, version: number): string {
  return `data/${path}/${version}`
}

type StoredVersion = readonly [
  version: number,
  created: number,
  deletion: number | null,
  destroyed: boolean,
  revision: number,
  by?: Attribution | null,
]

interface StoredKey {
  readonly format: typeof FORMAT
  readonly revision: number
  readonly current: number
  readonly oldest: number
  readonly created: number
  readonly updated: number
  readonly max_versions: number
  readonly cas_required: boolean
  readonly delete_version_after: number
  readonly custom_metadata: readonly (readonly [string, string])[] | null
  readonly versions: readonly StoredVersion[]
  readonly by?: Attribution | undefined
}

interface StoredConfig {
  readonly format: typeof FORMAT
  readonly max_versions: number
  readonly cas_required: boolean
  readonly delete_version_after: number
}

export function encodeMetadata(meta: KeyMetadata): Uint8Array {
  const stored: StoredKey = {
    format: FORMAT,
    revision: meta.revision,
    current: meta.currentVersion,
    oldest: meta.oldestVersion,
    created: meta.createdTime,
    updated: meta.updatedTime,
    max_versions: meta.maxVersions,
    cas_required: meta.casRequired,
    delete_version_after: meta.deleteVersionAfter,
    custom_metadata: meta.customMetadata === null ? null : [...meta.customMetadata],
    versions: [...meta.versions].map(([version, { createdTime, deletionTime, destroyed, revision, createdBy }]) => [
      version,
      createdTime,
      deletionTime ?? null,
      destroyed,
      revision,
      createdBy ?? null,
    ]),
    by: meta.updatedBy,
  }
  return Buffer.from(JSON.stringify(stored))
}

/** @throws {KvStorageError} */
export function decodeMetadata(bytes: Uint8Array): KeyMetadata {
  const stored = parseStored(bytes, 'key metadata') as StoredKey
  return {
    revision: stored.revision,
    currentVersion: stored.current,
    oldestVersion: stored.oldest,
    createdTime: stored.created,
    updatedTime: stored.updated,
    updatedBy: stored.by,
    maxVersions: stored.max_versions,
    casRequired: stored.cas_required,
    deleteVersionAfter: stored.delete_version_after,
    customMetadata: stored.custom_metadata === null ? null : new Map(stored.custom_metadata),
    versions: new Map(stored.versions.map(decodeVersion)),
  }
}

function decodeVersion([version, created, deletion, destroyed, revision, by]: StoredVersion): [
  number,
  VersionMetadata,
] {
  return [
    version,
    { createdTime: created, deletionTime: deletion ?? undefined, destroyed, revision, createdBy: by ?? undefined },
  ]
}

export function encodeConfig(config: MountConfig): Uint8Array {
  const stored: StoredConfig = {
    format: FORMAT,
    max_versions: config.maxVersions,
    cas_required: config.casRequired,
    delete_version_after: config.deleteVersionAfter,
  }
  return Buffer.from(JSON.stringify(stored))
}

/** @throws {KvStorageError} */
export function decodeConfig(bytes: Uint8Array): MountConfig {
  const stored = parseStored(bytes, 'mount configuration') as StoredConfig
  return {
    maxVersions: stored.max_versions,
    casRequired: stored.cas_required,
    deleteVersionAfter: stored.delete_version_after,
  }
}

export function encodeMark(revision: number): Uint8Array {
  return header(revision, HEADER_BYTES)
}

/** @throws {KvStorageError} */
export function decodeMark(bytes: Uint8Array): number {
  return readHeader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength), 'revision marker')
}

export function encodeValue(revision: number, document: string): Uint8Array {
  const bytes = header(revision, HEADER_BYTES + Buffer.byteLength(document))
  bytes.write(document, HEADER_BYTES, 'utf8')
  return bytes
}

/** Decodes a stored value into its revision and JSON document. @throws {KvStorageError} */
export function decodeValue(bytes: Uint8Array): { readonly revision: number; readonly document: string } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  return { revision: readHeader(buffer, 'secret version'), document: buffer.toString('utf8', HEADER_BYTES) }
}

/** The caller must fill every byte after the header. */
function header(revision: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length)
  bytes.writeUInt8(FORMAT, 0)
  bytes.writeBigUInt64BE(BigInt(revision), 1)
  return bytes
}

function readHeader(bytes: Buffer, what: string): number {
  if (bytes.length < HEADER_BYTES || bytes.readUInt8(0) !== FORMAT) throw unknownFormat(what)
  return Number(bytes.readBigUInt64BE(1))
}

/** Parses a stored record. The barrier has already authenticated the bytes, so only the format version is checked. */
function parseStored(bytes: Uint8Array, what: string): object {
  const stored = JSON.parse(Buffer.from(bytes).toString('utf8')) as { readonly format?: unknown }
  if (stored.format !== FORMAT) throw unknownFormat(what)
  return stored
}

function unknownFormat(what: string): KvStorageError {
  return new KvStorageError(
    `the stored ${what} was written by a newer server (this server reads only format ${FORMAT}): upgrade the server`,
  )
}
