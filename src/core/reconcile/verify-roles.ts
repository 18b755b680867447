/** Verifies a hub with the credentials on this machine: each look-up is made as the role that makes it in practice. */
import { accessOf, type HubAccess, type HubRole, isReader, platformMethods, shortRoleName } from '../../hub/index.ts'
import { podLogins } from '../../hub/job-account.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import { health, noToken, type VaultClient, VaultError } from '../../vault/index.ts'
import { Elsewhere, type VerifyReport, verifyHub } from '../verify/index.ts'
import { borrowCredentials } from '../credentials/borrowed-credentials.ts'
import type { RoleTokens } from '../kubernetes/account-tokens.ts'
import { isCaCopyOutdated } from '../credentials/ca-copies.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import { callFor, type OpenHub, shown } from '../runtime/open-hub.ts'
import { openClient, type Endpoint } from '../runtime/endpoint.ts'
import { type Observer, type OperationOptions, warn, withStep } from '../runtime/observer.ts'
import { readLoginFacts } from './login-facts.ts'
import { roleFiles, requireCredentials, isReadable, whereAirflowIs } from '../runtime/role-files.ts'
import { connect } from '../runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'
import { expiryOf } from '../../vault/kv2-expiry.ts'
import { warnOfExpiry } from './expiry.ts'

export interface VerificationOptions extends OperationOptions {
  readonly access: HubAccess
  readonly endpoint: Endpoint
  readonly key?: FingerprintKey
  /** Only what concerns this project. Default: the whole hub. */
  readonly project?: string | undefined
  /** From `requestRoleTokens`. They are used instead of the roles' token files. */
  readonly tokens?: RoleTokens | undefined
}

/** Errors that mean that no server answered. */
const SILENCE: ReadonlySet<string> = new Set(['vault-unreachable', 'vault-timeout', 'vault-tls'])

/**
 * Fails if the server does not answer, so that there is one message about that instead of one for each role. Any answer
 * will do, even an error: the checks of the roles judge it.
 */
export async function requireAnswer(endpoint: Endpoint, signal: AbortSignal): Promise<void> {
  try {
    await withClient(openClient(endpoint, noToken), (client) => health(client, signal))
  } catch (error) {
    if (!(error instanceof VaultError) || SILENCE.has(error.code)) throw error
  }
}

export async function verifyWithCredentials(
  hub: OpenHub,
  { access, endpoint, observer, key, project, tokens, signal }: VerificationOptions,
): Promise<VerifyReport> {
  await requireAnswer(endpoint, signal)
  const borrowed = await borrowCredentials(hub, { access, endpoint, project, signal })
  const outdated = await rolesWithOutdatedCa(hub, { access, endpoint })
  // One client for all roles, so that an operator's login that is refused too is tried only once.
  let shared: VaultClient | undefined
  const operator = () => (shared ??= connect(hub, { as: 'operator', endpoint }))
  const storedFor = (role: HubRole) =>
    borrowed.has(role) ? undefined : requireCredentials(hub, role, endpoint.storeId)
  const expiries = new Map<string, number | undefined>()
  try {
    const report = await withStep(observer, 'verify', (onProgress) =>
      verifyHub({
        hub: hub.hub,
        access,
        project,
        concurrency: endpoint.connection.pace,
        clientFor: (role) =>
          outdated.get(role.name) ??
          (borrowed.has(role) ? undefined : elsewhereOf(hub, role, { access, endpoint, tokens })) ??
          connect(hub, { as: role, endpoint, issued: borrowed.get(role), jwt: tokens?.get(role.name)?.jwt }),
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
    "Vault cannot review tokens (its ClusterRoleBinding or token is gone, or it cannot reach the cluster's API)",
  jwt: "Vault's copy of the cluster's signing keys is outdated",
} as const

export function refusedAccountHint(hub: OpenHub): string {
  const causes = new Set(podLogins(hub.target).map(({ kind }) => BROKEN_METHOD[kind]))
  return [
    `\`${callFor('plan', hub)}\` compares the role. If that is in sync, the auth method is set up for another cluster, or ${[...causes].join(', or ')}`,
    `\`${callFor('airflow config helm', hub)} --setup --reconfigure --kubectl\` sets it up again for this cluster`,
  ].join('\n')
}

/** Airflow and the services check Vault's certificate with the CA in their own folders. By the role's name. */
export async function rolesWithOutdatedCa(
  hub: OpenHub,
  { access, endpoint }: Pick<VerificationOptions, 'access' | 'endpoint'>,
): Promise<Map<string, Elsewhere>> {
  const outdated = new Map<string, Elsewhere>()
  for (const role of access.roles.filter(({ purpose }) => isReader(purpose) || purpose.kind === 'project')) {
    const files = hub.run.credentials(hub.environment, shortRoleName(role))
    if (!(await isCaCopyOutdated(files, endpoint))) continue
    const hint = `run \`${callFor('up', hub)}\`, then copy the folder to the machines that use it`
    outdated.set(role.name, new Elsewhere(`${shown(files.authority)} lacks the CA of Vault's certificate`, hint))
  }
  return outdated
}

/**
 * Says where a role can log in, if this machine has not what it logs in with. Only in an environment whose Airflow logs
 * in with the identity that its platform gives it: there no single machine has to have everything.
 */
export function elsewhereOf(
  hub: OpenHub,
  role: HubRole,
  { access, endpoint, tokens }: Pick<VerificationOptions, 'access' | 'endpoint' | 'tokens'>,
): Elsewhere | undefined {
  if (role.login !== undefined) return missingToken(hub, role, tokens)
  if (platformMethods(access).length === 0) return undefined
  const files = roleFiles(hub, role, endpoint.storeId)
  if (files === undefined || readCredentials(files) !== undefined) return undefined
  return new Elsewhere(`${shown(files.folder)} has no credentials`, 'verify it where `plenum up` has written them')
}

/** Undefined if the role has its platform's token here, or needs none. */
export function missingToken(hub: OpenHub, { name, login }: HubRole, tokens?: RoleTokens): Elsewhere | undefined {
  const token = tokens?.get(name)
  if (login === undefined || token?.jwt !== undefined) return undefined
  if (token !== undefined) return new Elsewhere(token.reason, NO_ACCOUNT_TOKEN, true)
  if (isReadable(login.tokenFile)) return undefined
  return new Elsewhere(`${login.tokenFile} cannot be read here`, whereAirflowIs(hub, login), true)
}

export const NO_ACCOUNT_TOKEN =
  'the account must exist (install or upgrade the release), and you need permission to create serviceaccounts/token'

/** For commands that succeed without having logged in as the roles with these names. */
export function warnOfUntried(hub: OpenHub, names: readonly string[], observer: Observer): void {
  const login = accessOf(hub.hub, hub.target).roles.find(({ name }) => names.includes(name))?.login
  if (login === undefined) return
  const text = `Airflow's login was not tried: this machine has no token for ${names.join(', ')}`
  warn(observer, text, whereAirflowIs(hub, login))
}
