/**
 * The KV v2 operations that `core/store` needs, and a check-and-set write that recovers from a lost response. The
 * interface is implemented by `kv2-mount.ts`.
 */
import { isSameJson, type Sensitive } from '../base/sensitive/index.ts'
import type { JsonRecord } from './decode.ts'
import type { SecretSettings } from './kv2-settings.ts'
import { MAX_ATTEMPTS } from './lost-response.ts'

export type SecretData = Sensitive<JsonRecord>

type Marks = Readonly<Record<string, string>>

/** A snapshot of one version of a secret, taken at read time. */
export interface KvVersion {
  readonly path: string
  /** The version number, or 0 if the path has no versions. */
  readonly version: number
  /** False if the version is deleted or destroyed, or does not exist. */
  readonly isLive: boolean
  /** The custom metadata of the path. */
  readonly marks: Marks
  /**
   * Records of who wrote each version and when. These records have not been saved to the secret's custom metadata yet.
   */
  readonly unsaved?: Marks | undefined
}

/** Vault's response to a write. */
export interface KvWritten {
  readonly version: number
  /** When the version was written, in Unix ms by Vault's clock. */
  readonly createdAt?: number | undefined
}

export interface KvValue extends KvVersion, KvWritten {
  readonly data: SecretData | undefined
}

/** The latest version of a secret, together with the secret's other metadata. */
export interface KvState extends KvVersion {
  /** All versions that Vault still lists, oldest first. */
  readonly versions: readonly number[]
  /** For each version, the time of the write in Unix ms. Also includes the writer, if Vault records that. */
  readonly writes: readonly { readonly version: number; readonly at: number; readonly by?: string | undefined }[]
  /** The versions that are neither deleted nor destroyed. */
  readonly liveVersions: readonly number[]
  readonly settings: SecretSettings
  /**
   * True if the latest version has no deletion time. The secret's settings may still schedule the deletion of future
   * versions.
   */
  readonly isUntimed: boolean
  /** The deletion time of the newest version, in Unix ms. */
  readonly deletedAt?: number | undefined
}

export type KvPlace = Pick<KvVersion, 'path' | 'marks'>

export interface RevokedField {
  readonly field: string
  /** The name under which the value was revoked, such as `connection:broker`. */
  readonly of: string
  /** Equal for equal values. */
  readonly digest: string
}

export interface RevocationCheck {
  /** Returns a function that finds the revoked values in data for this place, or undefined if none are known. */
  finderFor(place: KvPlace): Promise<((data: SecretData) => Promise<RevokedField[]>) | undefined>
  /** Creates the error for a refused write. `fields` is empty if the version could not be read. */
  refusal(path: string, fields: readonly RevokedField[]): Error
}

export interface KvMount {
  /** Reads a secret's metadata. Does not require permission to read values. */
  readState(path: string): Promise<KvState>
  /** Reads a version of a secret, by default the latest. Numbers are preserved exactly. */
  readValue(path: string, version?: number): Promise<KvValue>
  /** Sends one check-and-set request, and returns the new version. */
  putData(path: string, data: SecretData, cas: number): Promise<KvWritten>
  /** Like `putData`, but applies a JSON merge patch. Returns undefined if the latest version is deleted. */
  patchData(path: string, patch: SecretData, cas: number): Promise<KvWritten | undefined>
  putMarks(path: string, marks: Marks): Promise<unknown>
  /** Updates individual keys of the custom metadata. A null value removes the key. */
  patchMarks(path: string, changes: Readonly<Record<string, string | null>>): Promise<unknown>
  /** Updates the specified settings and leaves the others unchanged. */
  putSettings(path: string, settings: SecretSettings): Promise<unknown>
  deleteVersions(path: string, versions: readonly number[]): Promise<unknown>
  undeleteVersion(path: string, version: number): Promise<unknown>
  /**
   * Classifies a request error. `lost` means that the write may or may not have been applied. Returns undefined if the
   * error is not from a request.
   */
  failureOf(error: unknown): 'conflict' | 'denied' | 'lost' | 'other' | undefined
  /** Creates the error for a secret that has changed since it was read. */
  conflict(path: string): Error
  /**
   * Whether to try updating custom metadata with PATCH before falling back to replacing it. Set this if the token may
   * belong to a person: people may patch custom metadata, but may not create or replace it.
   */
  readonly patchesMarks: boolean
  /**
   * Returns details about the writer, for the secret's change history. Without this callback, changes are not recorded.
   */
  readonly author?: (() => Promise<Readonly<Record<string, string | undefined>>>) | undefined
  /**
   * Checks whether the secret at `path` is an Airflow connection. For connections, the change history also includes the
   * type, host and port. Default: false for every path.
   */
  readonly isConnection?: ((path: string) => boolean) | undefined
  /** Without this, revoked values are not refused. */
  readonly revocations?: RevocationCheck | undefined
  /**
   * Which kinds of write may be retried after a lost response. A write is retried only if reading the secret shows that
   * the previous attempt had no effect.
   */
  readonly resends: 'everything' | 'metadata'
}

export function isSameData(a: SecretData | undefined, b: SecretData | undefined): boolean {
  return a !== undefined && isSameJson(a.reveal(), b?.reveal())
}

/**
 * Writes a new version with check-and-set.
 *
 * After a lost response, this function reads the secret to find out what happened. If version `cas + 1` contains
 * exactly `data`, the write succeeded. Simply retrying a successful write would report a false conflict.
 */
export async function writeChecked(kv: KvMount, path: string, data: SecretData, cas: number): Promise<KvWritten> {
  let lost: unknown
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await kv.putData(path, data, cas)
    } catch (error) {
      const failure = kv.failureOf(error)
      if (failure === 'lost') lost = error
      // A conflict after a lost response may have been caused by our own earlier attempt.
      else if (lost === undefined || failure !== 'conflict') throw error
    }
    const now = await kv.readValue(path).catch((error: unknown) => {
      throw kv.failureOf(error) === undefined ? error : lost
    })
    if (now.version === cas + 1 && isSameData(now.data, data)) return { version: now.version, createdAt: now.createdAt }
    if (now.version !== cas) throw kv.conflict(path)
    if (attempt === MAX_ATTEMPTS || kv.resends !== 'everything') throw lost
  }
}
