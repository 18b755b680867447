/** Sends one request to the web UI's server. A `RequestFailure` has a message that tells the user what to do. */
import { parseJsonText } from '../../src/airflow/index.ts'
import { VAULT_ID_HEADER } from '../../src/hub/formats/ui-format.ts'
import { environmentOf, vaultIdOf } from './site.ts'

/**
 * Why a request failed. `unavailable`: Vault is sealed, slow or unreachable, so a retry may succeed. `lost`: no reply
 * came, so the request may have had its effect. `ended`: the token has expired.
 */
type Reason = 'absent' | 'denied' | 'ended' | 'unavailable' | 'lost' | 'refused'

export class RequestFailure extends Error {
  readonly reason: Reason

  constructor(reason: Reason, message: string) {
    super(message)
    this.reason = reason
  }
}

export function isRequestFailure(error: unknown, ...reasons: Reason[]): boolean {
  return error instanceof RequestFailure && reasons.includes(error.reason)
}

export const isPassing = (error: unknown): boolean => isRequestFailure(error, 'unavailable', 'lost')

/** Returns a `catch` handler that turns failures with these reasons into `undefined` and rethrows all others. */
export function expecting(...reasons: Reason[]): (error: unknown) => undefined {
  return (error) => {
    if (!isRequestFailure(error, ...reasons)) throw error
  }
}

interface Exchange {
  readonly method: 'GET' | 'POST'
  readonly token?: string | undefined
  readonly body?: object | undefined
  readonly signal?: AbortSignal | undefined
}

export async function exchange(env: string, address: string, { method, token, body, signal }: Exchange) {
  const { status, text } = await fetch(address, {
    method,
    headers: {
      [VAULT_ID_HEADER]: vaultIdOf(env),
      ...(token !== undefined && { 'X-Vault-Token': token }),
      ...(body !== undefined && { 'Content-Type': 'application/json' }),
    },
    body: body === undefined ? null : JSON.stringify(body),
    cache: 'no-store',
    redirect: 'error',
    signal: signal ?? null,
  })
    .then(async (response) => ({ status: response.status, text: await response.text() }))
    .catch((error: unknown) => {
      throw new RequestFailure(
        'lost',
        error instanceof DOMException
          ? `Vault in ${env} did not respond in time. Try again.`
          : 'The web UI’s server is not responding. Check your network connection and make sure that plenum ui is still running.',
      )
    })
  if (status === 421)
    throw new RequestFailure(
      'unavailable',
      'The hub or Vault at this URL has changed since the page was loaded. Reload the page.',
    )
  return { status, json: parseJsonText(text || '{}')?.value as unknown }
}

export const errorsIn = (json: unknown): string[] => (json as { errors?: string[] } | undefined)?.errors ?? []

export interface VaultResponseBody<Data> {
  readonly data: Data
  readonly auth?: { readonly client_token: string; readonly lease_duration: number } | null
}

const SIGN_IN_TIMEOUT_MS = 20_000

/** Sends a request to the part of Vault's API that signs in and out. */
export async function send<Data>(
  env: string,
  method: Exchange['method'],
  path: string,
  { query, ...sending }: Pick<Exchange, 'token' | 'body'> & { readonly query?: Record<string, string> } = {},
): Promise<VaultResponseBody<Data>> {
  const segments = path.split('/')
  // Browsers resolve such segments, so a crafted name could otherwise send the request to another path.
  if (segments.some((one) => /^\.{0,2}$/.test(one)))
    throw new RequestFailure('refused', 'A name cannot be empty, "." or "..".')
  const search = new URLSearchParams(query).toString()
  const address = `/env/${encodeURIComponent(env)}/v1/${segments.map(encodeURIComponent).join('/')}${search && `?${search}`}`
  const signal = AbortSignal.timeout(SIGN_IN_TIMEOUT_MS)
  const { status, json } = await exchange(env, address, { ...sending, method, signal })
  if (status < 300 && json !== undefined) return json as VaultResponseBody<Data>
  const errorText = errorsIn(json).join(' ')
  if (status === 404) throw new RequestFailure('absent', `${path} was not found in Vault in ${env}.`)
  if (status === 403) throw new RequestFailure('denied', `Vault in ${env} denied the request for ${path}.`)
  if (status >= 400 && status < 500 && status !== 429)
    throw new RequestFailure('refused', `Vault rejected the request: ${errorText || status}`)
  if (status === 502 && environmentOf(env).kind === 'service')
    throw new RequestFailure('unavailable', `Vault in ${env} cannot be reached. To start it, run plenum up -e ${env}.`)
  const state = errorText.includes('sealed')
    ? 'is sealed'
    : status === 502
      ? 'cannot be reached'
      : `returned status ${status}`
  throw new RequestFailure('unavailable', `Vault in ${env} ${state}. If this continues, contact the hub’s operator.`)
}
