/** One request to the Vault of an environment. A failure becomes a `Refusal`, whose message says what to do. */
import { parseJsonText } from '../../src/airflow/connection.ts'
import { exactJsonText, type Json, parseExactJson } from '../../src/base/sensitive/index.ts'
import { VAULT_ID_HEADER } from '../../src/hub/ui-format.ts'
import { site, vaultIdOf } from './site.ts'

export type Method = 'GET' | 'LIST' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** `away`: Vault is sealed, slow or gone, and it is worth asking again. `ended`: the token has. */
type Reason = 'absent' | 'denied' | 'ended' | 'race' | 'away' | 'refused'

export class Refusal extends Error {
  readonly reason: Reason
  /** The body of a 404 response, if it is JSON. */
  readonly body: { readonly errors?: string[] } | undefined

  constructor(reason: Reason, message: string, body?: Refusal['body']) {
    super(message)
    this.reason = reason
    this.body = body
  }
}

export function isRefusal(error: unknown, ...reasons: Reason[]): boolean {
  return error instanceof Refusal && reasons.includes(error.reason)
}

/** For `catch`: these refusals are answers, and give `undefined`. */
export function expecting(...reasons: Reason[]): (error: unknown) => undefined {
  return (error) => {
    if (!isRefusal(error, ...reasons)) throw error
  }
}

export interface Sending {
  readonly token?: string
  readonly body?: Json | undefined
  readonly query?: Readonly<Record<string, string>> | undefined
  /** Asks for a single-use token in place of the response, which is valid for this long. */
  readonly wrapSeconds?: number | undefined
  /** Numbers of the answer keep their text, so that `1.0` is written back as `1.0`. */
  readonly exact?: boolean
}

export interface Answer<Data> {
  readonly data: Data
  readonly auth?: { readonly client_token: string; readonly lease_duration: number } | null
}

export const RACE = 'Somebody else wrote it meanwhile. Look at it again.'

const PATIENCE = 20_000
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
  sending: Sending = {},
): Promise<Answer<Data>> {
  const { token, body, query, exact, wrapSeconds } = sending
  const segments = path.split('/')
  // The browser would resolve these, and a link could then aim the token at any path.
  if (segments.some((one) => /^\.{0,2}$/.test(one)))
    throw new Refusal('refused', 'A name cannot be empty, "." or "..".')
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
      body: body === undefined ? null : exactJsonText(body),
      cache: 'no-store',
      redirect: 'error',
      signal: AbortSignal.timeout(PATIENCE),
    },
  )
    .then(async (answer) => ({ status: answer.status, text: await answer.text() }))
    .catch((error: unknown) => {
      throw new Refusal(
        'away',
        error instanceof DOMException
          ? `The Vault of ${env} did not answer within ${PATIENCE / 1000} s. Try again.`
          : 'The server of this page does not answer. Check your network, and that plenum ui still runs.',
      )
    })
  const json: unknown = parseJsonText(text || '{}')?.value
  if (status < 300 && json !== undefined) return (exact ? parseExactJson(text) : json) as Answer<Data>
  const said = (json as { errors?: string[] } | undefined)?.errors?.join(' ') ?? ''
  if (status === 421) throw new Refusal('away', 'This address now serves another hub or Vault. Reload the page.')
  if (status === 404)
    throw new Refusal(
      'absent',
      `The Vault of ${env} has nothing at ${path}.`,
      text === '' ? undefined : (json as Refusal['body']),
    )
  if (status === 403) throw new Refusal('denied', `You need the capability ${CAPABILITY[method]} on ${path} in ${env}.`)
  if (said.includes('check-and-set parameter did not match')) throw new Refusal('race', RACE)
  if (status >= 400 && status < 500 && status !== 429) throw new Refusal('refused', `Vault refused: ${said || status}`)
  const state = said.includes('sealed')
    ? 'is sealed'
    : status === 502
      ? 'cannot be reached'
      : `fails with status ${status}`
  throw new Refusal('away', `The Vault of ${env} ${state}. Tell the hub’s operator if that lasts.`)
}
