/**
 * Sends one request to an environment's Vault. A failure is thrown as a `RequestFailure`, whose message tells the user what to
 * do.
 */
import { parseJsonText } from '../../src/airflow/connection.ts'
import { type Json, parseExactJson } from '../../src/base/sensitive/index.ts'
import { VAULT_ID_HEADER } from '../../src/hub/formats/ui-format.ts'
import { site, vaultIdOf } from './site.ts'

export type Method = 'GET' | 'LIST' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/**
 * Why a request failed. `unavailable`: Vault is sealed, slow or unreachable, so a retry may succeed. `ended`: the token has
 * expired.
 */
type Reason = 'absent' | 'denied' | 'ended' | 'race' | 'unavailable' | 'refused'

export class RequestFailure extends Error {
  readonly reason: Reason
  /** The body of a 404 response, if it is JSON. */
  readonly body: { readonly errors?: string[] } | undefined

  constructor(reason: Reason, message: string, body?: RequestFailure['body']) {
    super(message)
    this.reason = reason
    this.body = body
  }
}

export function isRequestFailure(error: unknown, ...reasons: Reason[]): boolean {
  return error instanceof RequestFailure && reasons.includes(error.reason)
}

/** Returns a `catch` handler that turns failures with these reasons into `undefined` and rethrows all others. */
export function expecting(...reasons: Reason[]): (error: unknown) => undefined {
  return (error) => {
    if (!isRequestFailure(error, ...reasons)) throw error
  }
}

export interface SendOptions {
  readonly token?: string
  readonly body?: Json | undefined
  readonly query?: Readonly<Record<string, string>> | undefined
  /** Wraps the response in a single-use token that is valid for this many seconds. */
  readonly wrapSeconds?: number | undefined
  /** Preserves the exact text of numbers in the response, so that `1.0` is written back as `1.0`. */
  readonly exact?: boolean
}

export interface VaultResponseBody<Data> {
  readonly data: Data
  readonly auth?: { readonly client_token: string; readonly lease_duration: number } | null
}

export const CONFLICT_MESSAGE = 'Someone else changed this entry in the meantime. Reopen it and try again.'

const REQUEST_TIMEOUT_MS = 20_000
const CAPABILITY = {
  GET: 'read',
  LIST: 'list',
  POST: 'create or update',
  PUT: 'create or update',
  PATCH: 'patch',
  DELETE: 'delete',
}

export async function send<Data>(
  env: string,
  method: Method,
  path: string,
  sending: SendOptions = {},
): Promise<VaultResponseBody<Data>> {
  const { token, body, query, exact, wrapSeconds } = sending
  const segments = path.split('/')
  // Reject empty, `.` and `..` segments. Browsers resolve such segments, so a crafted link could otherwise make the UI
  // send the user's token to any path.
  if (segments.some((one) => /^\.{0,2}$/.test(one)))
    throw new RequestFailure('refused', 'A name cannot be empty, "." or "..".')
  const search = new URLSearchParams(method === 'LIST' ? { list: 'true' } : query).toString()
  const base = env === site.environment ? '' : `/env/${encodeURIComponent(env)}`
  const { status, text } = await fetch(
    `${base}/v1/${segments.map(encodeURIComponent).join('/')}${search && `?${search}`}`,
    {
      method: method === 'LIST' ? 'GET' : method,
      headers: {
        [VAULT_ID_HEADER]: vaultIdOf(env),
        ...(token === undefined ? {} : { 'X-Vault-Token': token }),
        ...(wrapSeconds === undefined ? {} : { 'X-Vault-Wrap-TTL': `${wrapSeconds}s` }),
        ...(body === undefined
          ? {}
          : { 'Content-Type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json` }),
      },
      body: body === undefined ? null : JSON.stringify(body),
      cache: 'no-store',
      redirect: 'error',
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    },
  )
    .then(async (response) => ({ status: response.status, text: await response.text() }))
    .catch((error: unknown) => {
      throw new RequestFailure(
        'unavailable',
        error instanceof DOMException
          ? `Vault in ${env} did not respond within ${REQUEST_TIMEOUT_MS / 1000} s. Try again.`
          : 'The web UI’s server is not responding. Check your network connection and make sure that plenum ui is still running.',
      )
    })
  const json: unknown = parseJsonText(text || '{}')?.value
  if (status < 300 && json !== undefined) return (exact ? parseExactJson(text) : json) as VaultResponseBody<Data>
  const errorText = (json as { errors?: string[] } | undefined)?.errors?.join(' ') ?? ''
  if (status === 421)
    throw new RequestFailure(
      'unavailable',
      'The hub or Vault at this URL has changed since the page was loaded. Reload the page.',
    )
  if (status === 404)
    throw new RequestFailure(
      'absent',
      `${path} was not found in Vault in ${env}.`,
      text === '' ? undefined : (json as RequestFailure['body']),
    )
  if (status === 403)
    throw new RequestFailure('denied', `You need the ${CAPABILITY[method]} capability on ${path} in ${env}.`)
  if (errorText.includes('check-and-set parameter did not match')) throw new RequestFailure('race', CONFLICT_MESSAGE)
  if (status >= 400 && status < 500 && status !== 429)
    throw new RequestFailure('refused', `Vault rejected the request: ${errorText || status}`)
  if (status === 502 && site.environments.some(({ name, kind }) => name === env && kind === 'service'))
    throw new RequestFailure('unavailable', `Vault in ${env} cannot be reached. To start it, run plenum up -e ${env}.`)
  const state = errorText.includes('sealed')
    ? 'is sealed'
    : status === 502
      ? 'cannot be reached'
      : `returned status ${status}`
  throw new RequestFailure('unavailable', `Vault in ${env} ${state}. If this continues, contact the hub’s operator.`)
}
