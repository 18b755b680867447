/**
 * `plenum server status`: shows a server's state without changing anything. The seal status needs no token, and further
 * details are shown if a token is available. The exit status matches `vault status`: 0 unsealed, 2 sealed, 1 unknown.
 */
import { noToken, sealStatus, serverStatus, type TokenProvider, VaultClient, VaultError } from '../../../vault/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { nearestHub, openHub } from '../../../core/runtime/open-hub.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type Details, statusDocument, statusText } from './status-output.ts'
import type { StatusFlags } from './options.ts'
import { DEFAULT_ADDRESS, type Endpoint, endpointAt, endpointOf } from '../../../core/runtime/endpoint.ts'
import { ambientTokens, tokensFor } from '../../../core/runtime/connect.ts'
import { withClient } from '../../../vault/with-client.ts'

interface Target {
  readonly endpoint: Endpoint
  /** @throws {CommandError} if no token is available. */
  readonly tokens: () => TokenProvider
}

/** Error codes that mean the token is missing rather than invalid. */
const TOKENLESS: ReadonlySet<string> = new Set(['token-missing', 'operator-credentials-missing'])

export async function serverStatusCommand(options: StatusFlags, screen: Screen): Promise<number> {
  const { endpoint, tokens } = await targetOf(options, screen)
  const seal = await withClient(clientOf(endpoint, noToken), (client) => sealStatus(client))
  const details = seal.sealed ? ({ kind: 'sealed' } as const) : await detailsOf(endpoint, tokens)
  const report = { address: endpoint.address, source: endpoint.source, seal, details }
  screen.print(statusText(report, screen.paint))
  screen.document(statusDocument(report))
  return seal.sealed ? 2 : 0
}

/**
 * Returns the server to query. The order of precedence is `--address` or VAULT_ADDR, then the hub's server, then the
 * default address of `plenum server`.
 */
async function targetOf(options: StatusFlags, screen: Screen): Promise<Target> {
  const { address, processEnv: env } = options
  const named = address ?? env['VAULT_ADDR'] ?? ''
  if (named !== '') {
    const endpoint = await endpointAt(named, address === undefined ? 'VAULT_ADDR' : '--address', env)
    return { endpoint, tokens: () => ambientTokens(env, endpoint) }
  }
  if (options.hub === undefined && nearestHub() === undefined) {
    const endpoint = await endpointAt(DEFAULT_ADDRESS, 'the default address', env)
    return { endpoint, tokens: () => ambientTokens(env, endpoint) }
  }
  const hub = openHub(options, screen, 'unchecked')
  const endpoint = await endpointOf(hub)
  return { endpoint, tokens: () => tokensFor(hub, { as: 'operator', endpoint }) }
}

async function detailsOf(endpoint: Endpoint, tokens: () => TokenProvider): Promise<Details> {
  try {
    const status = await withClient(clientOf(endpoint, tokens()), (client) => serverStatus(client))
    return { kind: 'known', status }
  } catch (error) {
    if (error instanceof CommandError && TOKENLESS.has(error.code)) return { kind: 'no-token' }
    if (error instanceof CommandError && error.code === 'login-expired') return { kind: 'denied' }
    const kind = error instanceof VaultError ? UNKNOWN[error.code] : undefined
    if (kind === undefined) throw error
    return { kind }
  }
}

/**
 * After one of these Vault errors, the command omits the detailed status and shows the reason given here. Any other
 * error fails the command.
 */
const UNKNOWN: Readonly<Partial<Record<VaultError['code'], Exclude<Details['kind'], 'known'>>>> = {
  'vault-denied': 'denied',
  'vault-not-found': 'not-plenum',
  // The server was sealed between the two requests.
  'vault-sealed': 'sealed',
}

/** Creates a client that does not retry by default, because the command should show the current state. */
function clientOf({ connection }: Endpoint, tokens: TokenProvider): VaultClient {
  return new VaultClient({ ...connection, maxRetries: connection.maxRetries ?? 0, tokens })
}
