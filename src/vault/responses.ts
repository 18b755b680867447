/**
 * Interprets an HTTP response as data, as "not found" (a 404 without error messages), or as an error code. Pure.
 *
 * Invariant: the server's error messages pass through `redact` before they are included in an error. Response data is
 * never included.
 */
import { type Json, parseExactJson } from '../base/sensitive/index.ts'
import { type VaultCall, type VaultEffect, VaultError, type VaultErrorCode } from './errors.ts'

export interface VaultAnswer {
  /** The snapshot's bytes. Set only if the request asked for an archive. */
  readonly archive?: Buffer
  readonly status: number
  /** The parsed JSON body, usually Vault's envelope (`{ data, … }`). Null if the body is empty. */
  readonly body: Json
}

export interface RawVaultResponse {
  readonly status: number
  readonly text: string
  readonly location: string | undefined
}

/**
 * Limits on how much of the server's error text goes into one error. They stop a hostile server or a proxy's error page
 * from flooding the screen.
 */
const MAX_MESSAGES = 20
const MAX_MESSAGE_LENGTH = 1000

/** Removes secret values from a server message, then truncates it to `longest` characters. */
export type Redact = (text: string, longest?: number) => string

/** A call and its request body. An error may mention the size of the body, but never its content. */
export type SentCall = VaultCall & { readonly body?: string | undefined }

/**
 * Returns the parsed response for a 2xx, or for a 404 without error messages. Otherwise throws a VaultError. If
 * `isExact` is set, numbers in a 2xx response are preserved exactly (see the `exactNumbers` request option).
 */
export function interpretResponse(
  raw: RawVaultResponse,
  call: SentCall,
  effect: VaultEffect,
  redact: Redact,
  isExact = false,
): VaultAnswer {
  const body = parseBody(raw.text)
  if (body === undefined) throw notJson(raw, call, effect, redact)
  const succeeded = raw.status >= 200 && raw.status < 300
  if (succeeded) return { status: raw.status, body: isExact && raw.text !== '' ? parseExactJson(raw.text) : body }
  const given = errorMessagesOf(body)
  const texts = given.map((text) => redact(text, MAX_MESSAGE_LENGTH))
  if (raw.status >= 300 && raw.status < 400) throw redirected(raw, call, effect, redact)
  if (raw.status === 404 && texts.length === 0) {
    // Vault responds with an empty body to a PATCH of a missing secret.
    if (isVaultBody(body) || (raw.text === '' && call.method === 'PATCH')) return { status: 404, body }
    throw notVault(raw, call, effect)
  }
  const { code, advice } = tooLarge(raw, call) ?? classify(raw.status, given, call.path)
  const detail = texts.length === 0 ? `status ${raw.status}` : texts.map(flatten).join('; ')
  const message = `${call.method} ${call.path}: ${raw.status} ${detail}${advice === '' ? '' : `; ${advice}`}`
  throw new VaultError(code, message, call, { status: raw.status, errors: texts, effect })
}

/**
 * Checks whether a response is the `Vault is sealed` error. Every server uses this exact message, because clients match
 * on it.
 */
export function isSealed(raw: RawVaultResponse): boolean {
  return raw.status === 503 && errorMessagesOf(parseBody(raw.text) ?? null).includes('Vault is sealed')
}

/**
 * Patterns for the server's size limit errors, each with a description of the limit.
 *
 * A storage backend rejects oversized data with a 500 response. Any size in that response may be the size after
 * encryption, so Plenum reports the size of the request that it sent.
 */
const LIMITS: readonly (readonly [RegExp, string])[] = [
  [
    /value being too large|exceeds \d+ byte limit|Value for key .* is too large/i,
    "which exceeds the server's size limit for one storage entry (max_entry_size for Raft, kv_max_value_size for Consul)",
  ],
  [
    /exceeded maximum number of strings/,
    "with more keys and values than the server accepts (OpenBao's max_request_json_strings, default 1,000)",
  ],
  [/due to high complexity/, 'with more strings or nesting levels than the server accepts in one request'],
  [
    /JSON (?:string|number) value exceeds allowed length/,
    "with a string that exceeds the server's length limit (max_json_string_value_length, default 1 MiB)",
  ],
  [
    /JSON object exceeds allowed entry count/,
    "with an object that exceeds the server's key limit (max_json_object_entry_count, default 10,000)",
  ],
  [
    /JSON array exceeds allowed element count/,
    "with a list that exceeds the server's item limit (max_json_array_element_count, default 10,000)",
  ],
  [/JSON input exceeds allowed nesting depth/, "with nesting that exceeds the server's depth limit (max_json_depth)"],
  [/JSON payload exceeds allowed token count/, 'with more values than the server accepts (max_json_token)'],
  [/body too large/, "which exceeds the server's request size limit (max_request_size)"],
]

/** Checks whether the server rejected the request as too large, in which case retrying cannot help. */
export function isTooLarge({ status, text }: Pick<RawVaultResponse, 'status' | 'text'>): boolean {
  return status === 413 || (status >= 400 && LIMITS.some(([pattern]) => pattern.test(text)))
}

export function describeSizeLimit(text: string): string {
  return LIMITS.find(([pattern]) => pattern.test(text))?.[1] ?? 'which exceeds a size limit of the server or a proxy'
}

function tooLarge(
  raw: RawVaultResponse,
  { body = '' }: SentCall,
): { readonly code: VaultErrorCode; readonly advice: string } | undefined {
  if (!isTooLarge(raw)) return undefined
  return {
    code: 'vault-too-large',
    advice: `the request is ${Buffer.byteLength(body)} bytes, ${describeSizeLimit(raw.text)}`,
  }
}

function classify(status: number, texts: readonly string[], path: string): { code: VaultErrorCode; advice: string } {
  const mentions = (part: string): boolean => texts.some((text) => text.includes(part))
  if (status === 400 && mentions('check-and-set parameter did not match')) {
    return {
      code: 'vault-cas-mismatch',
      advice: 'the secret was modified concurrently, so read it again before writing',
    }
  }
  if (status === 400 && mentions('Vault is not initialized')) return UNINITIALIZED
  // A 403 normally gets a hint about the token. A login request has no token, so it needs a different hint.
  if (status === 403 && /^auth\/.+\/login$/.test(path) && !path.includes('/role/'))
    return { code: 'vault-denied', advice: 'the auth method rejected the login' }
  // A malformed token can also cause a 500. HashiCorp Vault treats the part of a token after the dot as a namespace,
  // and fails to find that namespace.
  if (status === 401 || status === 403 || mentions('failed to look up namespace from the token')) {
    return {
      code: 'vault-denied',
      advice: 'the token is missing or no longer valid, or its policies do not allow this request',
    }
  }
  if (status === 404 && mentions('namespace not found')) {
    return { code: 'vault-no-namespace', advice: 'check VAULT_NAMESPACE or the namespace setting in plenum.yaml' }
  }
  if (status === 404) return { code: 'vault-not-found', advice: 'check the mount and the path' }
  if (status === 405) return { code: 'vault-unsupported', advice: '' }
  if (status === 429) return RATE_LIMITED
  if (status === 501) return UNINITIALIZED
  if (status === 503 && texts.includes('Vault is sealed')) {
    return { code: 'vault-sealed', advice: 'unseal Vault (if it is new, initialise it first)' }
  }
  if (status >= 500 && mentions('active cluster node not found')) {
    return { code: 'vault-server', advice: 'the cluster has no active node: a majority of its nodes must be running' }
  }
  if (status >= 500) return { code: 'vault-server', advice: "see the server's log for details" }
  if (status === 412) return { code: 'vault-server', advice: 'this node has not caught up with its cluster' }
  return { code: 'vault-bad-request', advice: '' }
}

const RATE_LIMITED = {
  code: 'vault-rate-limited',
  advice: 'try again later, or increase the rate limit quota',
} as const
const UNINITIALIZED = { code: 'vault-uninitialized', advice: 'initialise Vault first' } as const

/** Parses a response body. Returns undefined if it is not valid JSON. */
function parseBody(text: string): Json | undefined {
  if (text === '') return null
  try {
    return JSON.parse(text) as Json
  } catch {
    return undefined
  }
}

/**
 * Checks whether the body of a 404 came from Vault. Vault normally sends an `errors` field. It sends its usual response
 * envelope instead for a deleted KV v2 version, or to warn about the path.
 */
function isVaultBody(body: Json): boolean {
  return typeof body === 'object' && body !== null && ('errors' in body || 'request_id' in body || 'data' in body)
}

function errorMessagesOf(body: Json): string[] {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return []
  const { errors } = body as { readonly [key: string]: Json }
  if (!Array.isArray(errors)) return []
  const texts = (errors as readonly Json[]).filter((text) => typeof text === 'string')
  return texts.slice(0, MAX_MESSAGES).map((text) => text.trim())
}

/** Joins Go's multi-error format (`1 error occurred:\n\t* text`) into one line and removes the heading. */
function flatten(text: string): string {
  return text
    .replace(/^\d+ errors? occurred:\s*/, '')
    .split(/\s*\n\s*/)
    .map((line) => line.replace(/^\* /, ''))
    .join(', ')
}

function notJson(raw: RawVaultResponse, call: SentCall, effect: VaultEffect, redact: Redact): VaultError {
  const where = `${call.method} ${call.path}: ${call.address} returned status ${raw.status}`
  const size = tooLarge(raw, call)
  if (size !== undefined) {
    return new VaultError(size.code, `${where}: ${size.advice}`, call, { status: raw.status, effect: 'none' })
  }
  if (raw.status === 429)
    return new VaultError(RATE_LIMITED.code, `${where}: ${RATE_LIMITED.advice}`, call, { status: raw.status, effect })
  if (raw.text.startsWith('Client sent an HTTP request to an HTTPS server')) {
    const message = `${where}: the server requires TLS; use https:// in VAULT_ADDR`
    return new VaultError('vault-tls', message, call, { status: raw.status, effect: 'none' })
  }
  if (raw.status >= 500) {
    const message = `${where} with a non-JSON body: either the response came from a proxy, or Vault is still starting; try again later`
    return new VaultError('vault-server', message, call, { status: raw.status, effect })
  }
  if (raw.status >= 300 && raw.status < 400) return redirected(raw, call, effect, redact)
  return notVault(raw, call, effect)
}

function notVault(raw: RawVaultResponse, call: VaultCall, effect: VaultEffect): VaultError {
  const message = `${call.method} ${call.path}: ${call.address} returned status ${raw.status}, but the response does not appear to come from Vault; check VAULT_ADDR`
  return new VaultError('vault-malformed-answer', message, call, { status: raw.status, effect })
}

function redirected(raw: RawVaultResponse, call: VaultCall, effect: VaultEffect, redact: Redact): VaultError {
  // Omit the query of the redirect URL from the error, because it could contain secrets.
  const location = raw.location?.replace(/[?#].*$/s, '')
  const target =
    location === undefined ? 'an unspecified location' : JSON.stringify(redact(location, MAX_MESSAGE_LENGTH))
  const message = `${call.method} ${call.path}: ${call.address} redirected to ${target}, and the redirect was not followed; set VAULT_ADDR to the active node or the load balancer`
  return new VaultError('vault-malformed-answer', message, call, { status: raw.status, effect })
}
