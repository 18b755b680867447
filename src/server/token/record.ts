/**
 * The storage layout of tokens.
 *
 *     id/<h + HMAC of the token>   the record of a service token, as JSON:
 *         { "version": 1, "type": "service", "accessor", "parent", "orphan", "policies", "path", "meta",
 *           "displayName", "numUses", "creationTime", "creationTtl", "expireTime", "explicitMaxTtl", "period",
 *           "renewable", "lastRenewal", "boundCidrs", "entityId", "noDefaultPolicy", "role" }
 *         numUses: uses left, 0 for unlimited, -1 once used up. Times are Unix milliseconds, durations seconds.
 *     accessor/<h + HMAC of the accessor>      the id
 *     parent/<id of the parent>/<id>           empty
 *     expiry/<hour>/<second>/<id>              empty; Unix hours and seconds, zero-padded
 *     cubbyhole/<id>/...                       the token's private data (engines/cubbyhole), deleted with it
 *     revoking/<id>                            empty; this token's descendants still have to be removed
 *     wrapped/<id>                             a wrapping token's response (wrapping.ts), deleted with it
 *     salt                                     see salt.ts
 *
 * A batch token is not stored. Instead, it contains its own record: the token is `hvb.` followed by the JSON above,
 * encrypted and encoded as base64url.
 */
import type { TokenEntry } from '../logical/logical.ts'
import type { Write } from '../storage/storage.ts'
import { isWrapping } from './policies.ts'
import { BATCH_PREFIX } from './token-text.ts'

/** Thrown when a stored token cannot be read. The request then fails. */
export class TokenRecordError extends Error {
  readonly code = 'token-record'
}

export interface TokenCipher {
  encrypt(context: string, plain: Uint8Array): Buffer
  /** Returns `undefined` if the bytes were not encrypted by this server or have been modified. */
  decrypt(context: string, bytes: Uint8Array): Buffer | undefined
}

/** The prefix for cubbyholes, with one subfolder for each token that stores data. */
export const CUBBYHOLE_PREFIX = 'cubbyhole/'
const VERSION = 1
const BATCH_CONTEXT = 'batch-token'
const EMPTY = Buffer.alloc(0)

type StoredToken = Omit<TokenEntry, 'id'> & { readonly version: number }

function encodeRecord(entry: TokenEntry): Buffer {
  return Buffer.from(JSON.stringify({ version: VERSION, ...entry, id: undefined }))
}

/** @throws {TokenRecordError} if the record has an unsupported format version */
export function decodeRecord(id: string, bytes: Uint8Array): TokenEntry {
  const { version, ...entry } = JSON.parse(Buffer.from(bytes).toString('utf8')) as StoredToken
  if (version !== VERSION)
    throw new TokenRecordError(`a stored token has format version ${version}, expected ${VERSION}`)
  return { id, ...entry }
}

export function sealBatchToken(entry: TokenEntry, cipher: TokenCipher): string {
  return BATCH_PREFIX + cipher.encrypt(BATCH_CONTEXT, encodeRecord(entry)).toString('base64url')
}

/**
 * Decrypts a batch token. Returns `undefined` if this server did not issue it or it was modified in any way (security
 * statement S38).
 */
export function openBatchToken(token: string, cipher: TokenCipher): TokenEntry | undefined {
  const text = token.slice(BATCH_PREFIX.length)
  const bytes = Buffer.from(text, 'base64url')
  // The base64url decoder accepts several spellings of the same bytes. Encode the bytes again and compare, so that only
  // the exact token that was issued is valid.
  if (text === '' || bytes.toString('base64url') !== text) return undefined
  const plain = cipher.decrypt(BATCH_CONTEXT, bytes)
  return plain === undefined ? undefined : decodeRecord('', plain)
}

export function recordKey(id: string): string {
  return `id/${id}`
}
export function accessorKey(name: string): string {
  return `accessor/${name}`
}
export function childrenPrefix(parent: string): string {
  return `parent/${parent}/`
}
export function cubbyholePrefixOf(id: string): string {
  return `${CUBBYHOLE_PREFIX}${id}/`
}
export function revokingKey(id: string): string {
  return `revoking/${id}`
}
export function wrappedKey(id: string): string {
  return `wrapped/${id}`
}
export function hourOf(time: number): string {
  return String(Math.floor(time / 3_600_000)).padStart(8, '0')
}
export function secondOf(time: number): string {
  return String(Math.floor(time / 1000)).padStart(12, '0')
}
export function expiryKey(time: number, id: string): string {
  return `expiry/${hourOf(time)}/${secondOf(time)}/${id}`
}

export function putRecord(entry: TokenEntry): Write {
  return { kind: 'put', key: recordKey(entry.id), value: encodeRecord(entry) }
}

/**
 * Returns the storage operations for saving a token. The index entries come first, because a token without them could
 * not be revoked. If the writes were interrupted, they would leave only unused index entries, which are harmless.
 */
export function insertWrites(entry: TokenEntry, accessorName: string, more: readonly Write[]): Write[] {
  return [
    ...more,
    { kind: 'put', key: accessorKey(accessorName), value: Buffer.from(entry.id) },
    ...indexKeys(entry).map((key): Write => ({ kind: 'put', key, value: EMPTY })),
    putRecord(entry),
  ]
}

export function removeWrites(entry: TokenEntry, accessorName: string): Write[] {
  const wrapped = isWrapping(entry) ? [wrappedKey(entry.id)] : []
  return [recordKey(entry.id), accessorKey(accessorName), ...indexKeys(entry), ...wrapped].map(
    (key): Write => ({ kind: 'delete', key }),
  )
}

function indexKeys({ id, parent, expireTime }: TokenEntry): string[] {
  return [
    ...(parent === '' ? [] : [childrenPrefix(parent) + id]),
    ...(expireTime === null ? [] : [expiryKey(expireTime, id)]),
  ]
}

export function markWrite(key: string): Write {
  return { kind: 'put', key, value: EMPTY }
}
