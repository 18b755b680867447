/** Verifies a hub with stored or borrowed credentials. Each lookup runs as the role that performs it in practice. */
import { dirname } from 'node:path'
import { accessOf, type HubAccess, type HubRole, platformMethods } from '../../hub/index.ts'
import { podLogins } from '../../hub/access/job-account.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import { health, noToken, type VaultClient, VaultError } from '../../vault/index.ts'
import { Elsewhere, type VerifyReport, verifyHub } from '../verify/index.ts'
import { borrowCredentials } from '../credentials/borrowed-credentials.ts'
import type { RoleTokens } from '../kubernetes/account-tokens.ts'
import { type Credentials, readCredentials } from '../runtime/credential-files.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { openClient, type Endpoint } from '../runtime/endpoint.ts'
import { type Observer, type OperationOptions, warn, withStep } from '../runtime/observer.ts'
import { readLoginFacts } from './login-facts.ts'
import { roleFiles, requireCredentials, isReadable, platformTokenHint } from '../runtime/role-files.ts'
import { connect } from '../runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'
import { expiryOf } from '../../vault/kv2-expiry.ts'
import { warnOfExpiry } from './expiry.ts'
import { checksOf } from '../verify/checks.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export interface VerificationOptions extends OperationOptions {
  readonly access: HubAccess
  readonly endpoint: Endpoint
  readonly key?: FingerprintKey
  /** Limits the verification to this project. Default: the whole hub. */
  readonly project?: string | undefined
  /** Tokens from `requestRoleTokens`, used instead of the roles' token files. */
  readonly tokens?: RoleTokens | undefined
  /**
   * The user's client, which stands in for roles that cannot log in here, or the reason why there is none. Without this
   * option, missing credentials are an error.
   */
  readonly user?: VaultClient | Error | undefined
  /** The roles whose stored secret ID Vault may reject. Default: all. */
  readonly inDoubt?: readonly HubRole[]
}

/** Error codes that mean the server did not respond. */
const NO_RESPONSE_CODES: ReadonlySet<string> = new Set(['vault-unreachable', 'vault-timeout', 'vault-tls'])

/**
 * Throws if Vault is unreachable, so that the user gets one error instead of one per role. An error response counts as
 * reachable, and is left for the per-role checks to report.
 */
export async function requireVaultReachable(endpoint: Endpoint, signal: AbortSignal): Promise<void> {
  try {
    await withClient(openClient(endpoint, noToken), (client) => health(client, signal))
  } catch (error) {
    if (!(error instanceof VaultError) || NO_RESPONSE_CODES.has(error.code)) throw error
  }
}

export async function verifyWithCredentials(
  hub: OpenHub,
  { access, endpoint, observer, key, project, tokens, user, inDoubt, signal }: VerificationOptions,
): Promise<VerifyReport> {
  await requireVaultReachable(endpoint, signal)
  // Share one operator client between all roles, so that a failing operator login is attempted only once.
  let shared: VaultClient | undefined
  const operator = (): VaultClient => {
    if (user instanceof Error) throw user
    return user ?? (shared ??= connect(hub, { as: 'operator', endpoint }))
  }
  const standIn = user instanceof Error ? undefined : user
  let borrowed = new Map<HubRole, Credentials>()
  const elsewhere = (role: HubRole) =>
    user === undefined || role.login !== undefined
      ? elsewhereOf(hub, role, { access, endpoint, tokens })
      : missingCredentials(hub, role, endpoint)
  const storedFor = (role: HubRole) =>
    borrowed.has(role) ? undefined : requireCredentials(hub, role, endpoint.storeId)
  const expiries = new Map<string, number | undefined>()
  try {
    if (endpoint.kind === 'remote' && !(user instanceof Error)) {
      const roles = [...checksOf(hub.hub, access, project).keys()]
      const lacking = roles.filter((role) => missingCredentials(hub, role, endpoint) !== undefined)
      borrowed = await borrowCredentials(lacking, { access, operator, signal })
    }
    const report = await withStep(observer, 'verify', (onProgress) =>
      verifyHub({
        hub: hub.hub,
        access,
        project,
        concurrency: endpoint.connection.pace,
        standIn,
        clientFor: (role) =>
          (borrowed.has(role) ? undefined : elsewhere(role)) ??
          connect(hub, {
            as: role,
            endpoint,
            issued: borrowed.get(role),
            jwt: tokens?.get(role.name)?.jwt,
            isInDoubt: inDoubt?.includes(role),
          }),
        refusedHintOf: ({ name }) => (tokens?.has(name) === true ? refusedAccountHint(hub) : undefined),
        factsOf: (role) => readLoginFacts(role, storedFor(role), { hub, endpoint, operator, signal }),
        key,
        onRead(path, read) {
          if (read.kind === 'found' || expiryOf(read) !== undefined) expiries.set(path, expiryOf(read))
        },
        onProgress,
        signal,
      }),
    )
    warnOfExpiry(observer, hub.hub, expiries)
    return report
  } finally {
    await shared?.close()
  }
}

const BROKEN_METHOD = {
  kubernetes:
    "Vault cannot review tokens (its ClusterRoleBinding or token is missing, or it cannot reach the cluster's API)",
  jwt: "Vault's copy of the cluster's signing keys is outdated",
} as const

function refusedAccountHint(hub: OpenHub): string {
  const causes = new Set(podLogins(hub.target).map(({ kind }) => BROKEN_METHOD[kind]))
  return [
    `run ${plenum('plan', hub.environment)} to check the role. If the role is in sync, either the auth method is set up for another cluster, or ${[...causes].join(', or ')}`,
    `to set up the auth method again for this cluster, run \`${commandLine('airflow config helm', hub.environment)} --setup --overwrite --kubectl\``,
  ].join('\n')
}

/**
 * Explains where to verify a role whose token or credentials are not on this machine. Applies only if Airflow uses
 * Kubernetes or JWT auth. In that setup, it is normal for a machine to lack some credentials.
 */
export function elsewhereOf(
  hub: OpenHub,
  role: HubRole,
  { access, endpoint, tokens }: Pick<VerificationOptions, 'access' | 'endpoint' | 'tokens'>,
): Elsewhere | undefined {
  if (role.login !== undefined) return missingToken(hub, role, tokens)
  return platformMethods(access).length === 0 ? undefined : missingCredentials(hub, role, endpoint)
}

export function missingCredentials(hub: OpenHub, role: HubRole, endpoint: Endpoint): Elsewhere | undefined {
  const files = roleFiles(hub, role, endpoint.storeId)
  if (files === undefined || readCredentials(files) !== undefined) return undefined
  if (hub.served?.host?.environment === hub.environment)
    return new Elsewhere("only this host's timer has the login", 'the running containers are checked instead')
  return new Elsewhere(
    `no credentials in ${shown(dirname(files.folder))}`,
    'verify this role on a machine that has its credentials, or with the `operator` role',
  )
}

/**
 * Explains why a role's Kubernetes or JWT token is unavailable. Returns undefined if the token is available or the role
 * does not need one.
 */
export function missingToken(hub: OpenHub, { name, login }: HubRole, tokens?: RoleTokens): Elsewhere | undefined {
  const token = tokens?.get(name)
  if (login === undefined || token?.jwt !== undefined) return undefined
  if (login.kind === 'external') return new Elsewhere('Airflow has its own login', platformTokenHint(hub, login), true)
  if (token !== undefined) return new Elsewhere(token.reason, NO_ACCOUNT_TOKEN, true)
  if (isReadable(login.tokenFile)) return undefined
  return new Elsewhere(`cannot read ${login.tokenFile} on this machine`, platformTokenHint(hub, login), true)
}

export const NO_ACCOUNT_TOKEN =
  'the service account must exist (install or upgrade the release), and you need permission to create serviceaccounts/token'

/**
 * Warns that the logins of the named roles were not tested. Used by commands that do not treat an untested login as a
 * failure.
 */
export function warnOfUntried(hub: OpenHub, names: readonly string[], observer: Observer): void {
  const login = accessOf(hub.hub, hub.target).roles.find(({ name }) => names.includes(name))?.login
  if (login === undefined) return
  const why =
    login.kind === 'external' ? 'Plenum does not manage it' : `this machine has no token for ${names.join(', ')}`
  const text = `Airflow's login was not tested: ${why}`
  warn(observer, text, platformTokenHint(hub, login))
}
