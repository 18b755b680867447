/**
 * Decides what an HTTP answer means: data, absence (a 404 without error texts), or one of the error codes. Pure.
 *
 * Invariant: error texts of the server pass through `redact` before they get into an error. Data never get into one.
 */
import { type Json, parseExactJson } from '../base/sensitive/index.ts'
import { type VaultCall, type VaultEffect, VaultError, type VaultErrorCode } from './errors.ts'

export interface VaultAnswer {
  /** Only if the request wanted one. */
  readonly archive?: Buffer
  readonly status: number
  /** The whole body as JSON, mostly Vault's envelope (`{ data, … }`). Null for an empty body. */
  readonly body: Json
}

export interface RawAnswer {
  readonly status: number
  readonly text: string
  readonly location: string | undefined
}

/** Limits for the server's texts in one error, so that a hostile server or a proxy's page cannot fill the screen. */
const MAX_TEXTS = 20
const MAX_TEXT_LENGTH = 1000

/** Removes secret values from a text of the server, then cuts it to `longest` characters. */
export type Redact = (text: string, longest?: number) => string

/** A call with the body that was sent. Errors mention only the size of the body. */
export type SentCall = VaultCall & { readonly body?: string | undefined }

/**
 * Returns the answer for a 2xx, and for a 404 without error texts. Throws a VaultError for everything else.
 * `isExact`: numbers of a 2xx keep their text (`exactNumbers` of a request).
 */
export function judgeAnswer(
  raw: RawAnswer,
  call: SentCall,
  effect: VaultEffect,
  redact: Redact,
  isExact = false,
): VaultAnswer {
  const body = parseBody(raw.text)
  if (body === undefined) throw notJson(raw, call, effect, redact)
  const succeeded = raw.status >= 200 && raw.status < 300
  if (succeeded) return { status: raw.status, body: isExact && raw.text !== '' ? parseExactJson(raw.text) : body }
  const given = errorTexts(body)
  const texts = given.map((text) => redact(text, MAX_TEXT_LENGTH))
  if (raw.status >= 300 && raw.status < 400) throw redirected(raw, call, effect, redact)
  if (raw.status === 404 && texts.length === 0) {
    // Vault answers a PATCH of a missing secret with an empty body.
    if (isVaultBody(body) || (raw.text === '' && call.method === 'PATCH')) return { status: 404, body }
    throw notVault(raw, call, effect)
  }
  const { code, advice } = tooLarge(raw, call) ?? classify(raw.status, given, call.path)
  const said = texts.length === 0 ? `status ${raw.status}` : texts.map(flatten).join('; ')
  const message = `${call.method} ${call.path}: ${raw.status} ${said}${advice === '' ? '' : `; ${advice}`}`
  throw new VaultError(code, message, call, { status: raw.status, errors: texts, effect })
}

/** Whether an answer says `Vault is sealed`. Every server uses exactly this text, because clients look for it. */
export function isSealed(raw: RawAnswer): boolean {
  return raw.status === 503 && errorTexts(parseBody(raw.text) ?? null).includes('Vault is sealed')
}

/**
 * How servers say that a request exceeds a limit, and which limit that is. The storage answers with a 500 and counts
 * encrypted bytes, or something else. So our error has the size of the request instead.
 */
const LIMITS: readonly (readonly [RegExp, string])[] = [
  [
    /value being too large|exceeds \d+ byte limit|Value for key .* is too large/i,
    'more than the storage of this server keeps in one entry (max_entry_size with raft, kv_max_value_size with Consul)',
  ],
  [/due to high complexity/, 'with more texts or levels than this server takes in one request'],
  [
    /JSON (?:string|number) value exceeds allowed length/,
    'with a longer string than this server accepts (max_json_string_value_length, by default 1 MiB)',
  ],
  [
    /JSON object exceeds allowed entry count/,
    'with more keys in one object than this server accepts (max_json_object_entry_count, by default 10,000)',
  ],
  [
    /JSON array exceeds allowed element count/,
    'with more items in one list than this server accepts (max_json_array_element_count, by default 10,000)',
  ],
  [/JSON input exceeds allowed nesting depth/, 'nested more deeply than this server accepts (max_json_depth)'],
  [/JSON payload exceeds allowed token count/, 'with more values than this server accepts (max_json_token)'],
  [/body too large/, 'more than this server takes in one request (max_request_size)'],
]

/** Whether the server refuses the request because of its size, so that sending it again is useless. */
export function isTooLarge({ status, text }: Pick<RawAnswer, 'status' | 'text'>): boolean {
  return status === 413 || (status >= 400 && LIMITS.some(([pattern]) => pattern.test(text)))
}

export function limitNamedIn(text: string): string {
  return LIMITS.find(([pattern]) => pattern.test(text))?.[1] ?? 'more than the server or a proxy on the way takes'
}

function tooLarge(
  raw: RawAnswer,
  { body = '' }: SentCall,
): { readonly code: VaultErrorCode; readonly advice: string } | undefined {
  if (!isTooLarge(raw)) return undefined
  return {
    code: 'vault-too-large',
    advice: `the request has ${Buffer.byteLength(body)} bytes, ${limitNamedIn(raw.text)}`,
  }
}

function classify(status: number, texts: readonly string[], path: string): { code: VaultErrorCode; advice: string } {
  const says = (part: string): boolean => texts.some((text) => text.includes(part))
  if (status === 400 && says('check-and-set parameter did not match')) {
    return { code: 'vault-cas-mismatch', advice: 'someone wrote it meanwhile: read it again before writing' }
  }
  if (status === 400 && says('Vault is not initialized')) return UNINITIALIZED
  // A login is sent without a token.
  if (status === 403 && /^auth\/.+\/login$/.test(path) && !path.includes('/role/'))
    return { code: 'vault-denied', advice: 'the auth method refused the login' }
  // HashiCorp Vault looks for a namespace after the dot of a malformed token, and answers 500.
  if (status === 401 || status === 403 || says('failed to look up namespace from the token')) {
    return { code: 'vault-denied', advice: 'the token is missing, no longer valid, or its policies do not allow this' }
  }
  if (status === 404 && says('namespace not found')) {
    return { code: 'vault-no-namespace', advice: 'correct VAULT_NAMESPACE, or namespace in plenum.yaml' }
  }
  if (status === 404) return { code: 'vault-not-found', advice: 'check the mount and the path' }
  if (status === 405) return { code: 'vault-unsupported', advice: '' }
  if (status === 429) return RATE_LIMITED
  if (status === 501) return UNINITIALIZED
  if (status === 503 && texts.includes('Vault is sealed')) {
    return { code: 'vault-sealed', advice: 'initialise it if it is new, then unseal it' }
  }
  if (status >= 500 && says('active cluster node not found')) {
    return { code: 'vault-server', advice: 'no node is active: most of the nodes have to run' }
  }
  if (status >= 500) return { code: 'vault-server', advice: "the server's log has the reason" }
  if (status === 412) return { code: 'vault-server', advice: 'this node has not caught up with its cluster' }
  return { code: 'vault-bad-request', advice: '' }
}

const RATE_LIMITED = { code: 'vault-rate-limited', advice: 'wait, or raise the quota' } as const
const UNINITIALIZED = { code: 'vault-uninitialized', advice: 'initialise it first' } as const

/** Returns undefined for text that is not JSON. */
function parseBody(text: string): Json | undefined {
  if (text === '') return null
  try {
    return JSON.parse(text) as Json
  } catch {
    return undefined
  }
}

/**
 * Whether the body of a 404 comes from a Vault: it has `errors`, or is an envelope (a deleted version of KV v2, a
 * warning about a path).
 */
function isVaultBody(body: Json): boolean {
  return typeof body === 'object' && body !== null && ('errors' in body || 'request_id' in body || 'data' in body)
}

function errorTexts(body: Json): string[] {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return []
  const { errors } = body as { readonly [key: string]: Json }
  if (!Array.isArray(errors)) return []
  const texts = (errors as readonly Json[]).filter((text) => typeof text === 'string')
  return texts.slice(0, MAX_TEXTS).map((text) => text.trim())
}

/** Puts Go's `1 error occurred:\n\t* text` on one line, without its heading. */
function flatten(text: string): string {
  return text
    .replace(/^\d+ errors? occurred:\s*/, '')
    .split(/\s*\n\s*/)
    .map((line) => line.replace(/^\* /, ''))
    .join(', ')
}

function notJson(raw: RawAnswer, call: SentCall, effect: VaultEffect, redact: Redact): VaultError {
  const where = `${call.method} ${call.path}: ${call.address} answered ${raw.status}`
  const size = tooLarge(raw, call)
  if (size !== undefined) {
    return new VaultError(size.code, `${where}: ${size.advice}`, call, { status: raw.status, effect: 'none' })
  }
  if (raw.status === 429)
    return new VaultError(RATE_LIMITED.code, `${where}: ${RATE_LIMITED.advice}`, call, { status: raw.status, effect })
  if (raw.text.startsWith('Client sent an HTTP request to an HTTPS server')) {
    const message = `${where}: the server speaks TLS there; use https:// in VAULT_ADDR`
    return new VaultError('vault-tls', message, call, { status: raw.status, effect: 'none' })
  }
  if (raw.status >= 500) {
    const message = `${where} without JSON: a proxy in front of Vault answers, or Vault is starting; try again later`
    return new VaultError('vault-server', message, call, { status: raw.status, effect })
  }
  if (raw.status >= 300 && raw.status < 400) return redirected(raw, call, effect, redact)
  return notVault(raw, call, effect)
}

function notVault(raw: RawAnswer, call: VaultCall, effect: VaultEffect): VaultError {
  const message = `${call.method} ${call.path}: ${call.address} answered ${raw.status}, but not as a Vault does: check VAULT_ADDR`
  return new VaultError('vault-malformed-answer', message, call, { status: raw.status, effect })
}

function redirected(raw: RawAnswer, call: VaultCall, effect: VaultEffect, redact: Redact): VaultError {
  // The query of the address may hold anything, so the error leaves it out.
  const place = raw.location?.replace(/[?#].*$/s, '')
  const target = place === undefined ? 'nowhere' : JSON.stringify(redact(place, MAX_TEXT_LENGTH))
  const message = `${call.method} ${call.path}: ${call.address} redirects to ${target}, which is not followed: set VAULT_ADDR to the active node or the load balancer`
  return new VaultError('vault-malformed-answer', message, call, { status: raw.status, effect })
}
