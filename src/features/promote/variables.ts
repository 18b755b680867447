/**
 * Decides which of several environments the `VAULT_*` variables and `~/.vault-token` are meant for. Pure.
 *
 * Invariant: they reach one server at most, and never change an address. That server is the one that VAULT_ADDR names,
 * or the only one that is not embedded.
 */
import type { Sensitive } from '../../base/sensitive/index.ts'
import { readVaultEnvironment } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'

type Known = Pick<OpenHub, 'environment' | 'target'>
type Remote = Extract<Known['target'], { kind: 'remote' }>

/**
 * The variables that count for `one` of `all`. `session` finds the token of its `plenum login`.
 * @throws {CommandError} if it needs a token, and none is known to be its own
 */
export function variablesFor(
  one: Known,
  all: readonly Known[],
  env: NodeJS.ProcessEnv,
  session?: (target: Remote) => Sensitive<string> | undefined,
): NodeJS.ProcessEnv {
  const { environment, target } = one
  if (target.kind === 'embedded') return {}
  const { auth } = target
  const takesAmbient =
    auth.kind === 'ambient' || (auth.kind === 'token' && auth.token.kind === 'env' && auth.token.name === 'VAULT_TOKEN')
  const given = readVaultEnvironment(env).address?.replace(/\/+$/, '')
  const remote = all.filter((other) => other.target.kind === 'remote')
  const meant = remote.filter((other) => addressesIn(other).includes(given ?? target.address))
  if (meant.includes(one) && (given !== undefined || meant.length === remote.length))
    // Environments on one server keep their namespaces, and the logins that they declare.
    return meant.length === 1
      ? env
      : { ...env, VAULT_NAMESPACE: undefined, ...(takesAmbient ? {} : { VAULT_TOKEN: undefined }) }
  const tuning = { VAULT_CLIENT_TIMEOUT: env['VAULT_CLIENT_TIMEOUT'], VAULT_MAX_RETRIES: env['VAULT_MAX_RETRIES'] }
  if (!takesAmbient) return tuning
  // Handed on, so that a session which ends in a moment does not give way to ~/.vault-token.
  const own = session?.(target)
  if (own !== undefined) return { ...tuning, VAULT_TOKEN: own.reveal() }
  const why = given === undefined ? 'nothing says which server they are for' : 'VAULT_ADDR names another server'
  throw new CommandError(
    'environment-token-unclear',
    `VAULT_TOKEN and ~/.vault-token are not sent to ${environment}: ${why}`,
    {
      hint: `if the token is that of ${environment}, set VAULT_ADDR=${target.address}\nelse run \`plenum login -e ${environment}\`, or give it its own in plenum.yaml:  auth: { token: { env: NAME } }`,
      status: 2,
    },
  )
}

/** Whether two environments are the same Vault, as far as plenum.yaml shows. */
export function isSameVault(a: Known, b: Known): boolean {
  if (a.target.kind === 'embedded' || b.target.kind === 'embedded') return a.environment === b.environment
  return a.target.namespace === b.target.namespace && addressesIn(a).some((address) => addressesIn(b).includes(address))
}

function addressesIn({ target }: Known): string[] {
  return target.kind === 'embedded'
    ? []
    : [target.address, ...target.otherAddresses, target.airflowAddress ?? target.address]
}
