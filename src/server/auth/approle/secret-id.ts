/**
 * Secret IDs: the storage format, validation of creation requests, and API representation. Pure.
 *
 *     secret-id/<h + HMAC of the role's name>/<h + HMAC of the secret ID>, both with the role's HMAC key
 *         { "version": 1, "accessor", "numUses", "ttl", "creationTime", "expirationTime", "lastUpdatedTime",
 *           "metadata", "cidrs", "tokenCidrs" }       times in Unix milliseconds, ttl in seconds, numUses 0: no limit
 *     accessor/<h + HMAC of the accessor under the mount's salt>     the last two segments of the path above
 *
 * The secret ID itself is returned once and never stored.
 */
import { cidrsWithin, parseCidrs } from '../../logical/cidr.ts'
import { formatInstant, ZERO_INSTANT } from '../../logical/duration.ts'
import { durationField, intField, stringField, stringListField } from '../../logical/fields.ts'
import { invalidRequest, type JsonObject } from '../../logical/index.ts'
import { AppRoleRecordError, type Role } from './role.ts'

export interface SecretId {
  readonly accessor: string
  readonly numUses: number
  readonly ttl: number
  readonly creationTime: number
  /** `null` if the secret ID does not expire. */
  readonly expirationTime: number | null
  readonly lastUpdatedTime: number
  readonly metadata: Readonly<Record<string, string>>
  /** CIDR blocks that are allowed to log in. */
  readonly cidrs: readonly string[]
  /** CIDR blocks that are allowed to use the token. If empty, the role's setting applies. */
  readonly tokenCidrs: readonly string[]
}

const VERSION = 1

/** Builds a secret ID record from a request. @throws {LogicalError} 400 if the role does not allow the request */
export function planSecretId(
  data: JsonObject,
  role: Role,
  o: { readonly accessor: string; readonly now: number; readonly maxTtl: number },
): SecretId {
  if (!role.bindSecretId) throw invalidRequest('bind_secret_id is not set on the role')
  const cidrs = parseCidrs(stringListField(data, 'cidr_list') ?? [])
  const tokenCidrs = parseCidrs(stringListField(data, 'token_bound_cidrs') ?? [])
  checkSubset(cidrs, role.secretIdBoundCidrs)
  checkSubset(tokenCidrs, role.token.boundCidrs)
  const numUses = intField(data, 'num_uses') ?? role.secretIdNumUses
  if (numUses < 0) throw invalidRequest('num_uses cannot be negative')
  if (exceedsLimit(numUses, role.secretIdNumUses))
    throw invalidRequest("num_uses cannot be higher than the role's secret_id_num_uses")
  const ttl = durationField(data, 'ttl') ?? role.secretIdTtl
  if (exceedsLimit(ttl, role.secretIdTtl)) throw invalidRequest("ttl cannot be longer than the role's secret_id_ttl")
  const seconds = Math.min(ttl, o.maxTtl)
  return {
    accessor: o.accessor,
    numUses,
    ttl: seconds,
    creationTime: o.now,
    expirationTime: seconds === 0 ? null : o.now + seconds * 1000,
    lastUpdatedTime: o.now,
    metadata: parseMetadata(stringField(data, 'metadata') ?? ''),
    cidrs,
    tokenCidrs,
  }
}

/**
 * Checks a secret ID's CIDR blocks against the role's blocks. The role's blocks may have changed since the secret ID
 * was created.
 * @throws {LogicalError} 400 if the secret ID's blocks are not a subset of the role's blocks
 */
export function checkSubset(own: readonly string[], role: readonly string[]): void {
  if (own.length === 0 || role.length === 0 || cidrsWithin(own, role)) return
  throw invalidRequest(
    'failed to verify subset relationship between CIDR blocks on the role and CIDR blocks on the secret ID',
  )
}

/** Checks whether `wanted` exceeds `limit`. 0 means unlimited, so a `wanted` of 0 exceeds any finite limit. */
function exceedsLimit(wanted: number, limit: number): boolean {
  return limit > 0 && (wanted === 0 || wanted > limit)
}

/**
 * Parses a JSON object of strings or `key=value,key=value`. The result has no prototype, so even a key such as
 * `__proto__` is plain data (security statement S55).
 */
function parseMetadata(text: string): Record<string, string> {
  const metadata = Object.create(null) as Record<string, string>
  if (text.trim() === '') return metadata
  for (const [key, value] of text.trimStart().startsWith('{') ? jsonPairs(text) : plainPairs(text))
    metadata[key] = value
  return metadata
}

function jsonPairs(text: string): [string, string][] {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw invalidRequest('failed to parse metadata: not a JSON object')
  }
  return Object.entries(value as object).map(([key, element]: [string, unknown]) => {
    if (typeof element !== 'string') throw invalidRequest('failed to parse metadata: a value is not a string')
    return [key, element]
  })
}

function plainPairs(text: string): [string, string][] {
  return text.split(',').map((pair) => {
    const equals = pair.indexOf('=')
    if (equals < 1) throw invalidRequest('failed to parse metadata: expected a JSON object of strings')
    return [pair.slice(0, equals).trim(), pair.slice(equals + 1).trim()]
  })
}

export function isExpired({ expirationTime }: SecretId, now: number): boolean {
  return expirationTime !== null && expirationTime <= now
}

export function showSecretId(secretId: SecretId): JsonObject {
  const { expirationTime, metadata } = secretId
  return {
    secret_id_accessor: secretId.accessor,
    secret_id_num_uses: secretId.numUses,
    secret_id_ttl: secretId.ttl,
    creation_time: formatInstant(secretId.creationTime),
    expiration_time: expirationTime === null ? ZERO_INSTANT : formatInstant(expirationTime),
    last_updated_time: formatInstant(secretId.lastUpdatedTime),
    metadata: Object.assign(Object.create(null) as JsonObject, metadata),
    cidr_list: [...secretId.cidrs],
    token_bound_cidrs: [...secretId.tokenCidrs],
  }
}

export function encodeSecretId(secretId: SecretId): Buffer {
  return Buffer.from(JSON.stringify({ version: VERSION, ...secretId }))
}

export function decodeSecretId(bytes: Uint8Array): SecretId {
  const { version, ...secretId } = JSON.parse(Buffer.from(bytes).toString('utf8')) as SecretId & { version: number }
  if (version !== VERSION)
    throw new AppRoleRecordError(`a stored secret ID has format version ${version}, expected ${VERSION}`)
  return secretId
}
