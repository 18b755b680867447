/**
 * The KV version 2 requests that `core/store` needs, and the check-and-set write that survives a lost response.
 * `kv2-mount.ts` implements the interface for the client, and `web/vault/kv.ts` for the browser, so this file must not
 * need Node.
 */
import { isSameJson, type Sensitive } from '../base/sensitive/index.ts'
import type { JsonRecord } from './decode.ts'
import type { SecretSettings } from './kv2-settings.ts'
import { MAX_ATTEMPTS } from './lost-answer.ts'

export type SecretData = Sensitive<JsonRecord>

type Marks = Readonly<Record<string, string>>

/** One version of a path, as somebody has seen it. */
export interface KvVersion {
  readonly path: string
  /** 0 when the path has none. */
  readonly version: number
  /** False when it is deleted or destroyed, or there is none. */
  readonly isLive: boolean
  /** The custom metadata of the path. */
  readonly marks: Marks
  /** Custom metadata that describes the writes up to this version, and is not stored yet. */
  readonly unsaved?: Marks | undefined
}

/** Vault's response to a write. */
export interface KvWritten {
  readonly version: number
  /** Unix ms, by Vault's clock. */
  readonly createdAt?: number | undefined
}

export interface KvValue extends KvVersion, KvWritten {
  readonly data: SecretData | undefined
}

/** The newest version of a path, with the rest of its metadata. */
export interface KvState extends KvVersion {
  /** All that Vault still lists, oldest first. */
  readonly versions: readonly number[]
  /** When each was written, in Unix ms, and by whom if Vault records that. */
  readonly writes: readonly { readonly version: number; readonly at: number; readonly by?: string | undefined }[]
  /** Those that are neither deleted nor destroyed. */
  readonly liveVersions: readonly number[]
  readonly settings: SecretSettings
  /** True if the newest version has no deletion time, even though the settings may give later ones one. */
  readonly isUntimed: boolean
  /** The deletion time of the newest version, in Unix ms. */
  readonly deletedAt?: number | undefined
}

export interface KvMount {
  /** Needs no permission to read values. */
  readState(path: string): Promise<KvState>
  /** Default: the newest version. Numbers keep their exact text. */
  readValue(path: string, version?: number): Promise<KvValue>
  /** Sends one check-and-set request, and returns the new version. */
  putData(path: string, data: SecretData, cas: number): Promise<KvWritten>
  /** The same for a JSON merge patch. Undefined when the newest version is deleted. */
  patchData(path: string, patch: SecretData, cas: number): Promise<KvWritten | undefined>
  putMarks(path: string, marks: Marks): Promise<unknown>
  /** Null removes a key. */
  patchMarks(path: string, changes: Readonly<Record<string, string | null>>): Promise<unknown>
  /** Keeps the settings that are not given. */
  putSettings(path: string, settings: SecretSettings): Promise<unknown>
  deleteVersions(path: string, versions: readonly number[]): Promise<unknown>
  undeleteVersion(path: string, version: number): Promise<unknown>
  /** `lost`: the write may or may not have happened. Undefined for an error that is not a failed request. */
  failureOf(error: unknown): 'conflict' | 'denied' | 'lost' | 'other' | undefined
  /** The error for a path that is no longer at the version that was seen. */
  conflict(path: string): Error
  /** Whether the token may be a person's, which can patch custom metadata but not create or replace it. */
  readonly patchesMarks: boolean
  /** Describes who writes through this mount. Without it, no change records are written. */
  readonly author?: (() => Promise<Readonly<Record<string, string | undefined>>>) | undefined
  /** Whether a path holds a connection, whose type, host and port are recorded too. Default: none does. */
  readonly isConnection?: ((path: string) => boolean) | undefined
  /** What is sent again when a response is lost and a read shows that the write is still due. */
  readonly resends: 'everything' | 'metadata' | 'nothing'
}

export function isSameData(a: SecretData | undefined, b: SecretData | undefined): boolean {
  return a !== undefined && isSameJson(a.reveal(), b?.reveal())
}

/**
 * Writes the version after `cas`. After a lost response the write is not simply sent again, because it could meet its
 * own version and report a false conflict. If the next version has exactly these data, the write has succeeded.
 */
export async function writeChecked(kv: KvMount, path: string, data: SecretData, cas: number): Promise<KvWritten> {
  let lost: unknown
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await kv.putData(path, data, cas)
    } catch (error) {
      const failure = kv.failureOf(error)
      if (failure === 'lost') lost = error
      // A conflict after a lost response may be our own version.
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
