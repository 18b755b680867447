/**
 * Logs in through a browser. Vault returns the provider's login URL, and the provider sends the browser to a
 * listener on loopback, with a redirect or a form (`form_post`).
 *
 * Invariant: only a redirect with this login's `state` is accepted, and Vault accepts the code only with this process's
 * nonce.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import type { LoginMethod, SavedSession } from '../../core/runtime/saved-session.ts'
import { type LoginTarget, sessionOf } from '../../core/runtime/new-session.ts'
import { noToken, VaultError } from '../../vault/index.ts'
import { CLI_CALLBACK, finishOidcLogin, postIdToken, startOidcLogin } from '../../vault/oidc.ts'
import { withClient } from '../../vault/with-client.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** How long to wait for the browser. Keep this under ten minutes, after which Vault discards a pending login. */
const TIMEOUT_MINUTES = 5

const MAX_FORM_LENGTH = 256 * 1024

const CALLBACK = new URL(CLI_CALLBACK)

/**
 * Logs in with OIDC. `open` is called to show the provider's login page to the user. If `onDefaultRole` is set and
 * the role does not exist, the login uses the auth method's default role.
 * @throws {CommandError | VaultError}
 */
export function oidcSession(
  at: LoginTarget,
  method: Extract<LoginMethod, { kind: 'oidc' }>,
  open: (url: string) => Promise<void>,
  onDefaultRole?: () => void,
): Promise<SavedSession> {
  const { hub, endpoint, signal } = at
  const request = { ...method, nonce: sensitive(randomUUID()) }
  return withClient(openClient(endpoint, noToken), async (client) => {
    let { role } = method
    const started = startOidcLogin(client, request, signal).catch(async (error: unknown) => {
      const isMissing = error instanceof VaultError && /role .* could not be found/.test(error.errors.join())
      if (!isMissing || onDefaultRole === undefined) throw error
      const url = await startOidcLogin(client, { ...request, role: '' }, signal)
      onDefaultRole()
      role = ''
      return url
    })
    const url = await started.catch((cause: unknown) => {
      if (!(cause instanceof VaultError && [400, 403, 404].includes(cause.status ?? 0))) throw cause
      if (cause.status === 400 && /\brole\b/.test(cause.errors.join())) return ''
      throw new CommandError(
        'login-refused',
        `environment ${hub.environment} has no OIDC auth method at auth/${method.mount}`,
        {
          hint: 'specify the auth method with --mount, or log in with --user NAME; the embedded server does not support OIDC',
          cause,
        },
      )
    })
    // Accept only http(s) URLs, because the program that opens the browser would also launch other URL schemes.
    const state = /^https?:\/\//.test(url) ? URL.parse(url)?.searchParams.get('state') : undefined
    if (typeof state !== 'string')
      throw new CommandError(
        'login-refused',
        `${role === '' ? 'the default OIDC role' : `OIDC role ${role}`} is missing from Vault or does not allow the redirect URI ${CLI_CALLBACK}`,
        {
          hint: `create the role with ${plenum('people add GROUP --group')}, or select another role with --oidc-role. If the role exists, Vault may be unable to reach the identity provider`,
        },
      )
    const answer = await receiveRedirect(state, signal, () => open(url))
    const code = answer.get('code') ?? ''
    const idToken = answer.get('id_token') ?? ''
    if (code === '' && idToken === '')
      throw loginRejected(`your identity provider rejected the login (${answer.get('error') ?? 'no code'})`)
    if (code === '') await postIdToken(client, request, state, sensitive(idToken))
    const login = await finishOidcLogin(client, request, state, sensitive(code)).catch((cause: unknown) => {
      if (!(cause instanceof VaultError && (cause.status === 400 || cause.status === 403))) throw cause
      throw loginRejected(`Vault rejected the login: ${cause.errors.join('; ')}`)
    })
    return sessionOf(method, login)
  })
}

async function receiveRedirect(
  state: string,
  signal: AbortSignal,
  open: () => Promise<void>,
): Promise<URLSearchParams> {
  const server = createServer()
  await once(server.listen(Number(CALLBACK.port), '127.0.0.1'), 'listening').catch((cause: unknown) => {
    throw new CommandError('login-refused', `cannot listen on port ${CALLBACK.port} for the browser redirect`, {
      hint: 'another login may be using the port: finish or cancel that login',
      cause,
    })
  })
  let timer: NodeJS.Timeout | undefined
  try {
    const redirect = new Promise<URLSearchParams>((resolve, reject) => {
      server.on('request', (request, response) =>
        readCallback(request, (fields) => {
          const isOurs = fields?.get('state') === state
          response.writeHead(isOurs ? 200 : 404, { 'content-type': 'text/plain', 'cache-control': 'no-store' })
          if (isOurs) response.once('close', () => resolve(fields))
          response.end(isOurs ? 'You can close this tab and return to the terminal.\n' : 'Not found\n')
        }),
      )
      const late = new CommandError('login-refused', `the login was not completed within ${TIMEOUT_MINUTES} minutes`, {
        hint: `try again. If the browser is on another machine, forward the port: ssh -L ${CALLBACK.port}:127.0.0.1:${CALLBACK.port}`,
      })
      timer = setTimeout(reject, TIMEOUT_MINUTES * 60_000, late)
      signal.throwIfAborted()
      signal.addEventListener('abort', () => reject(signal.reason))
    })
    // If the user is already signed in, the redirect can arrive before `open` returns. Wait for `open` too, so that its
    // output appears before the result of the login.
    const [answer] = await Promise.all([redirect, signal.aborted || open()])
    return answer
  } finally {
    clearTimeout(timer)
    server.close().closeAllConnections()
  }
}

/** Passes on the fields of the form or query, or undefined for another path or an oversized form. */
function readCallback(request: IncomingMessage, done: (fields: URLSearchParams | undefined) => void): void {
  const url = URL.parse(request.url ?? '', CALLBACK.href)
  if (url?.pathname !== CALLBACK.pathname) return done(undefined)
  if (request.method !== 'POST') return done(url.searchParams)
  let form = ''
  request.setEncoding('utf8').on('data', (chunk: string) => {
    if (form.length <= MAX_FORM_LENGTH) form += chunk
  })
  request.once('end', () => done(form.length > MAX_FORM_LENGTH ? undefined : new URLSearchParams(form)))
}

function loginRejected(message: string): CommandError {
  return new CommandError('login-refused', visible(message), {
    hint: `ask the operator whether one of your groups has a role in this hub (${plenum('people')})`,
  })
}
