/**
 * What sync remembers of an object, in the custom_metadata of the object:
 *
 *   sync-digest, sync-version         the row that was last synced, and the version that it became
 *   sync-claim-<version>-<digest…>    the row that is about to become that version; written before the version is
 *   sync-held                         the version whose row is gone together with many others: not deleted until the
 *                                     user answers
 *
 * A digest is keyed and made for one object, so that metadata does not show which objects have the same value. The
 * digest `gone` stands for no row; the version beside it was deleted for that reason.
 *
 * Invariant: sync claims every version before it writes it, so that it can recognise the version even if it was killed
 * in between. A claim alone proves nothing, because somebody else may have written that version; its value has to match
 * the claim. Claims of one version do not overwrite each other, so two instances at once lose none.
 */
import { type CustomMetadata, SYNC_CLAIM, SYNC_HELD, SYNC_VERSION } from '../../../hub/index.ts'
import {
  type Fingerprint,
  type FingerprintKey,
  fingerprint,
  type Json,
  type Sensitive,
} from '../../../base/sensitive/index.ts'

/** The digest of a row's content, or `gone`. */
export type Digest = Fingerprint | typeof GONE
export const GONE = 'gone'

export interface SyncRecord {
  readonly synced: { readonly digest: Digest; readonly version: number } | undefined
  readonly claims: readonly Claim[]
  /** A version that is not deleted although its row is gone, until the user answers or the row is back (`bulk-deletion.ts`). */
  readonly held?: number | undefined
}

export interface Claim {
  readonly version: number
  readonly digest: Digest
}

export type MetadataChanges = Readonly<Record<string, string | null>>

const DIGEST = 'sync-digest'
/** Enough of a digest to tell claims of one version apart. */
const CLAIM_DIGITS = 16
/** How many claims of versions that were never written are kept. */
const MAX_PENDING = 16

/** The digest of the data that is, or would be, at this address (`connection:warehouse`). */
export function digestOf(address: string, data: Sensitive<Json>, key: FingerprintKey): Fingerprint {
  return fingerprint(
    data.map((clear) => [address, clear]),
    key,
  )
}

export function recordOf(metadata: CustomMetadata): SyncRecord {
  const digest = parseDigest(metadata[DIGEST])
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
 * The metadata changes to make before `version` is written or deleted. They remove claims of versions that are no
 * longer the newest. Once there are many claims of versions that were never written, they remove those too: Vault may
 * refuse writes often, and takes 64 keys at most. If such a version is written late after all, sync takes it for
 * somebody else's, and reports it.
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

/** The metadata changes to make once it is known that `version` holds the row with this digest. */
export function settledChanges({ version, digest }: Claim): MetadataChanges {
  return { [DIGEST]: digest, [SYNC_VERSION]: String(version) }
}

export function heldChanges(version: number): MetadataChanges {
  return { [SYNC_HELD]: String(version) }
}

export const RELEASED: MetadataChanges = { [SYNC_HELD]: null }
