/**
 * The state that sync stores for an entry, in the entry's custom_metadata:
 *
 * - `sync-digest`, `sync-version`: the digest of the last synced row, and the version that it became.
 * - `sync-claim-<version>-<digest…>`: the row that is about to become that version. Written before the version itself.
 * - `sync-held`: the version that sync will delete if the user confirms a bulk deletion.
 *
 * Digests are keyed and specific to one entry, so the metadata does not reveal which entries have the same value. The
 * special digest `gone` means that the row was deleted, and that the associated version was deleted as a result.
 *
 * Invariant: sync claims every version before writing it, so that it can recognise its own writes after a crash. Another
 * client may write the claimed version first, so sync also checks that the value matches the claim's digest. Claims for
 * the same version use different keys, so concurrent instances never overwrite each other's claims.
 */
import { isJsonObject } from '../../../airflow/connection.ts'
import { withoutEmptyFields } from '../../../airflow/stored.ts'
import { type CustomMetadata, SYNC_CLAIM, SYNC_HELD, SYNC_VERSION } from '../../../hub/index.ts'
import { SYNC_DIGEST, SYNC_GONE } from '../../../hub/formats/marks.ts'
import {
  type Fingerprint,
  type FingerprintKey,
  fingerprint,
  type Json,
  type Sensitive,
} from '../../../base/sensitive/index.ts'

/** The digest of a row's content, or `gone`. */
export type Digest = Fingerprint | typeof GONE
export const GONE: typeof SYNC_GONE = SYNC_GONE

export interface SyncRecord {
  readonly synced: { readonly digest: Digest; readonly version: number } | undefined
  readonly claims: readonly Claim[]
  /**
   * The version that a bulk deletion would remove from Vault. The deletion waits for the user's confirmation, and is
   * cancelled if the row reappears (`bulk-deletion.ts`).
   */
  readonly held?: number | undefined
}

export interface Claim {
  readonly version: number
  readonly digest: Digest
}

export type MetadataChanges = Readonly<Record<string, string | null>>

/**
 * The number of digest characters in a `sync-claim-<version>-<digest>` metadata key. This length is enough to give
 * different digests different keys.
 */
const CLAIM_DIGITS = 16
/**
 * Sync adds a `sync-claim-*` metadata key before each write, and a failed write leaves its key behind. This is the
 * maximum number of leftover keys to keep.
 */
const MAX_PENDING = 16

/** Returns the keyed digest of an entry's data and its `kind:id` (such as `connection:warehouse`). Empty fields do not count. */
export function digestOf(address: string, data: Sensitive<Json>, key: FingerprintKey): Fingerprint {
  return fingerprint(
    data.map((clear) => [address, isJsonObject(clear) ? withoutEmptyFields(clear) : clear]),
    key,
  )
}

export function recordOf(metadata: CustomMetadata): SyncRecord {
  const digest = parseDigest(metadata[SYNC_DIGEST])
  const version = parseVersion(metadata[SYNC_VERSION])
  const synced = digest !== undefined && version !== undefined ? { digest, version } : undefined
  const claims = Object.entries(metadata).flatMap(([name, value]): Claim[] => {
    const claimed = SYNC_CLAIM.exec(name)?.groups?.['version']
    const of = parseDigest(value)
    return claimed === undefined || of === undefined ? [] : [{ version: Number(claimed), digest: of }]
  })
  return { synced, claims, held: parseVersion(metadata[SYNC_HELD]) }
}

function parseVersion(text: string | undefined): number | undefined {
  return text !== undefined && /^(?:0|[1-9]\d{0,14})$/.test(text) ? Number(text) : undefined
}

function parseDigest(text: string | undefined): Digest | undefined {
  return text === GONE ? GONE : text !== undefined && /^[\da-f]{64}$/.test(text) ? (text as Fingerprint) : undefined
}

/**
 * Returns the metadata changes that add a claim: a note that sync is about to write or delete `version`. The changes
 * also remove the claims for superseded versions.
 *
 * Failed writes leave claims behind, and Vault allows at most 64 metadata keys. Leftover claims are therefore removed
 * once there are `MAX_PENDING` of them. If a delayed write reaches Vault after its claim was removed, sync reports that
 * version as someone else's change.
 */
export function claimChanges(present: CustomMetadata, current: number, { version, digest }: Claim): MetadataChanges {
  const claims = Object.keys(present).flatMap((name) => {
    const claimed = SYNC_CLAIM.exec(name)?.groups?.['version']
    return claimed === undefined ? [] : [{ name, version: Number(claimed) }]
  })
  const pending = claims.filter((claim) => claim.version > current)
  const old = claims.filter((claim) => claim.version < current)
  const gone = pending.length < MAX_PENDING ? old : [...old, ...pending]
  return {
    ...Object.fromEntries(gone.map(({ name }): [string, null] => [name, null])),
    [`sync-claim-${version}-${digest.slice(0, CLAIM_DIGITS)}`]: digest,
  }
}

/**
 * Returns the metadata changes that record a completed sync: Vault's `version` matches the Airflow row with this
 * digest.
 */
export function settledChanges({ version, digest }: Claim): MetadataChanges {
  return { [SYNC_DIGEST]: digest, [SYNC_VERSION]: String(version) }
}

export function heldChanges(version: number): MetadataChanges {
  return { [SYNC_HELD]: String(version) }
}

export const RELEASED: MetadataChanges = { [SYNC_HELD]: null }
