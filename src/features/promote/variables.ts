/**
 * When a command uses several environments, decides which of them gets the `VAULT_*` variables and `~/.vault-token`.
 * Pure.
 *
 * Invariant: the variables never change an environment's Vault address. Credentials from the variables or from
 * `~/.vault-token` are sent only to the server at VAULT_ADDR. If VAULT_ADDR is unset, they are sent only if the command
 * uses exactly one remote server.
 */
import type { Sensitive } from '../../base/sensitive/index.ts'
import { readVaultEnvironment } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { proxyOf } from '../../vault/proxy.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Known = Pick<OpenHub, 'environment' | 'target'>
type Remote = Extract<Known['target'], { kind: 'remote' }>

/**
 * Returns the environment variables for connecting to one environment's Vault. `all` lists every environment that the
 * command uses. `session` looks up the token saved by `plenum login`.
 * @throws {CommandError} if the environment needs a token, but the available token may be for another server
 */
export function variablesFor(
  one: Known,
  all: readonly Known[],
  env: NodeJS.ProcessEnv,
  session?: (target: Remote) => Sensitive<string> | undefined,
): NodeJS.ProcessEnv {
  const { environment, target } = one
  if (target.kind !== 'remote') return {}
  const { auth } = target
  const takesAmbient =
    auth.kind === 'ambient' || (auth.kind === 'token' && auth.token.kind === 'env' && auth.token.name === 'VAULT_TOKEN')
  const given = readVaultEnvironment(env).address?.replace(/\/+$/, '')
  const remote = all.filter((other) => other.target.kind === 'remote')
  const meant = remote.filter((other) => addressesIn(other).includes(given ?? target.address))
  if (meant.includes(one) && (given !== undefined || meant.length === remote.length))
    // If several environments use the same Vault server, each takes its namespace and `auth` settings from plenum.yaml.
    return meant.length === 1
      ? env
      : { ...env, VAULT_NAMESPACE: undefined, ...(takesAmbient ? {} : { VAULT_TOKEN: undefined }) }
  const tuning = {
    VAULT_CLIENT_TIMEOUT: env['VAULT_CLIENT_TIMEOUT'],
    VAULT_MAX_RETRIES: env['VAULT_MAX_RETRIES'],
    VAULT_PROXY_ADDR: proxyOf(env)?.reveal(),
  }
  if (!takesAmbient) return tuning
  // Pass the token from `plenum login` explicitly. If the client looked it up and found it about to expire, the client
  // could use ~/.vault-token instead.
  const own = session?.(target)
  if (own !== undefined) return { ...tuning, VAULT_TOKEN: own.reveal() }
  const why =
    given === undefined ? 'it is unclear which server the token is for' : 'VAULT_ADDR points to a different server'
  throw new CommandError(
    'environment-token-unclear',
    `refusing to send VAULT_TOKEN or ~/.vault-token to ${environment}: ${why}`,
    {
      hint: `if the token is for ${environment}, set VAULT_ADDR=${target.address}\notherwise run ${plenum('login', environment)}, or give the environment its own token in plenum.yaml: \`auth: { token: { env: NAME } }\``,
      status: 2,
    },
  )
}

/** Whether two environments use the same paths of the same Vault, based only on plenum.yaml. */
export function isSameVault(a: Known, b: Known): boolean {
  if (a.target.kind !== 'remote' || b.target.kind !== 'remote') return a.environment === b.environment
  if (a.target.prefix !== b.target.prefix) return false
  return a.target.namespace === b.target.namespace && addressesIn(a).some((address) => addressesIn(b).includes(address))
}

function addressesIn({ target }: Known): string[] {
  return target.kind !== 'remote'
    ? []
    : [target.address, ...target.otherAddresses, target.airflowAddress ?? target.address]
}
