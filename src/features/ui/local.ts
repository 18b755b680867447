/**
 * Handles `POST /local/<env>/<action>`, with limits on size, time and concurrency.
 *
 * Invariant: an action runs only with the token from the request. An action never prompts, and starts no program except
 * `docker` to list containers. It also never sends this machine's credentials to a connection's host.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import type { Consent } from '../../core/runtime/consent.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { lookupSelf } from '../../vault/index.ts'
import { ACTIONS } from './actions.ts'
import type { Vaults } from './environment-vault.ts'
import { readBody } from './proxy.ts'
import { refusal, type Reply } from './reply.ts'
import type { ToLocal } from './route.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { withSelection } from '../../base/system/selection.ts'

export type LocalRoutes = (route: ToLocal, response: ServerResponse) => Promise<Reply>

/** Room for the names of a pasted file with 2,000 variables. */
const MAX_BODY_BYTES = 256 * 1024
const MAX_RUNNING = 8

/**
 * Answers consent prompts automatically: connecting to Vault is allowed, and everything else is denied. Connecting adds
 * no risk, because the web UI's proxy already sends the user's token to the same server.
 */
const ONLY_VAULT: Consent = {
  obtain: async ({ kind }) => kind === 'server',
  isWithheld: ({ kind }) => kind !== 'server',
}

export function localRoutes(vaults: Vaults, timeoutMs: number): LocalRoutes {
  let running = 0
  return async ({ environment, action }, response) => {
    const request = response.req
    if (isForwarded(request))
      return refusal(404, 'this action is not available when the web UI is behind a reverse proxy')
    const vault = vaults.get(environment)
    const prepare = ACTIONS.get(action)
    if (vault === undefined || prepare === undefined) return refusal(404, 'unknown environment or action')
    const token = request.headers['x-vault-token']
    if (typeof token !== 'string' || !/^[!-~]+$/.test(token)) return refusal(403, 'sign in first')
    const left = new AbortController()
    response.once('close', () => left.abort())
    const body = await readBody(request, MAX_BODY_BYTES)
    if (!Buffer.isBuffer(body)) return body
    const work = prepare(parseRecord(body.toString()))
    if (work === undefined) return refusal(400, 'invalid request body for this action')
    if (running >= MAX_RUNNING) return refusal(429, 'too many checks are running; try again in a moment')

    const signal = AbortSignal.any([left.signal, AbortSignal.timeout(timeoutMs)])
    const asVisitor = { consent: ONLY_VAULT, onlyToken: sensitive(token) }
    running += 1
    // After the action is aborted, a database driver may keep running until its own timeout. The action counts towards
    // the concurrency limit until the driver finishes.
    const done = withSelection({ environment }, () =>
      vault.use(async ({ hub }) => work(await reopenSignedIn({ ...hub, ...asVisitor }, signal), signal)),
    ).finally(() => (running -= 1))
    try {
      return { status: 200, body: JSON.stringify(await unlessAborted(done, signal)) }
    } catch (error) {
      return signal.aborted ? refusal(504, `the check did not finish within ${timeoutMs / 1000} s`) : refusalFor(error)
    }
  }
}

/**
 * Checks for reverse proxy headers. A proxy can expose `plenum ui` to other users even if it was started for local use
 * (without `--url`).
 */
function isForwarded({ headers }: IncomingMessage): boolean {
  return Object.keys(headers).some((name) => /^(?:forwarded|via|x-real-ip|x-forwarded-.+)$/.test(name))
}

/**
 * Verifies the token with Vault, then reloads the hub. The token is checked first so that an unauthenticated caller
 * learns nothing, not even the errors in plenum.yaml.
 */
async function reopenSignedIn(hub: OpenHub, signal: AbortSignal): Promise<OpenHub> {
  await withVault({ hub, observer: silent, work: (_, client) => lookupSelf(client, signal) })
  const current = reopenHub(hub, 'unchecked')
  // Check that plenum.yaml still points to the Vault that issued the token. After a git checkout, the file may point to
  // an untrusted Vault, which must not receive the token.
  if (isDeepStrictEqual(vaultOf(current), vaultOf(hub))) return current
  throw new CommandError(
    'ui-hub-changed',
    `the Vault address, hub name, prefix or mount of ${hub.environment} has changed in plenum.yaml`,
    {
      hint: `restart ${plenum('ui')}`,
    },
  )
}

function vaultOf({ hub, target, run }: OpenHub): unknown[] {
  const place =
    target.kind !== 'remote'
      ? [run.home]
      : [target.address, target.otherAddresses, target.namespace, target.caCert, target.clientCert, target.clientKey]
  return [hub.name, hub.vault.mount, ...place]
}

function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('aborted')), { once: true })
    work.then(resolve, reject)
  })
}

function refusalFor(error: unknown): Reply {
  const [problem] = describeFailure(error).problems
  if (problem === undefined || problem.code === 'internal') throw error
  const { code, message, hint } = problem
  if (code === 'vault-denied') return refusal(403, 'Vault rejected your token')
  return refusal(422, hint === undefined ? message : `${message}; ${hint}`)
}
