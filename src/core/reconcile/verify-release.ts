/**
 * Checks what a probe in a release's pods cannot see: the settings that new pods will get, and ways in which one team
 * could use another team's role. Changes nothing and keeps the tokens in memory.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { asPlatformLogin, type HubRole, optionKey } from '../../hub/index.ts'
import { noToken, readSecret, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { PROBE } from '../audit-log/index.ts'
import { accountName, listAccounts, requestRoleTokens, requestToken } from '../kubernetes/account-tokens.ts'
import { jobFindings } from '../kubernetes/chart-jobs.ts'
import { permissionFindings } from '../kubernetes/check-permissions.ts'
import { type DagCode, sharingFindings } from '../kubernetes/check-sharing.ts'
import { failedStarts } from '../kubernetes/failed-starts.ts'
import { podsOf, teamsWithWorkers } from '../kubernetes/hub-pods.ts'
import {
  checkedWorkloads,
  checkReleaseFacts,
  type ForbiddenLogin,
  forbiddenLogins,
  namespacesOf,
} from '../kubernetes/check-release.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { podEndpoint } from '../kubernetes/pod-endpoint.ts'
import { readRelease } from '../kubernetes/read-release.ts'
import { resolveReleaseName, type ReleaseOptions } from '../kubernetes/release.ts'
import { inOrder, type ReleaseFinding, type ReleaseReport } from '../kubernetes/release-findings.ts'
import type { StoredOption } from '../kubernetes/workload-advice.ts'
import { connect, tokensFor } from '../runtime/connect.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { NO_ACCOUNT_TOKEN, requireVaultReachable } from './verify-roles.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface VerifyReleaseOptions extends ReleaseOptions {
  readonly kubectl: Kubectl
  readonly endpoint: Endpoint
  /** Only these roles and their workloads are checked. */
  readonly roles: readonly HubRole[]
  /** Undefined if teams are not isolated, or no DAG code was found. */
  readonly dags: DagCode | undefined
  readonly signal: AbortSignal
}

/** Limits concurrent token requests, because each one starts a kubectl process. */
const PARALLEL_TOKENS = 4

/**
 * @throws {CommandError | VaultError} if Vault does not respond, or the workloads or service accounts cannot be listed.
 */
export async function verifyRelease(hub: OpenHub, options: VerifyReleaseOptions): Promise<ReleaseReport> {
  const { kubectl, endpoint, roles, signal } = options
  await requireVaultReachable(endpoint, signal)
  const release = await readRelease(hub, kubectl, endpoint, options, storedOptions(hub, options))
  const namespaces = namespacesOf({ release, roles })
  const accounts = (await Promise.all(namespaces.map((one) => listAccounts(kubectl, one)))).flat()
  const teams = teamsWithWorkers(hub)
  const ofPods = podEndpoint(hub, endpoint)
  const podTeams = teams.length > 0 && release.executor.includes('Kubernetes') ? podsOf(hub, ofPods).teams : []
  const facts = { hub: hub.hub, release, roles, teams, podTeams, accounts }
  const byToken = groupBy(
    forbiddenLogins(facts),
    ({ account, role }) => `${accountName(account)} ${asPlatformLogin(role.login)?.audience}`,
  )
  const logins = await mapBounded([...byToken.values()], PARALLEL_TOKENS, (group) => loginFindings(hub, group, options))
  const permissions = await permissionFindings(facts, options.dags?.launches, kubectl)
  const jobs = await jobFindings(facts, kubectl)
  const sharing = options.dags ? sharingFindings(hub, options.dags, release.name) : []
  const starts = hub.target.chartValues === undefined ? [] : await failedStarts(kubectl, release, Date.now())
  const findings = inOrder([
    ...checkReleaseFacts(facts),
    ...starts,
    ...sharing,
    ...jobs,
    ...logins.flat(),
    ...permissions,
  ])
  return {
    context: kubectl.context,
    namespace: release.namespace,
    name: release.name,
    workloads: checkedWorkloads(facts).map(({ name, account, role }) => ({
      name,
      account: accountName(account),
      role: role.name,
    })),
    findings,
    ok: findings.every(({ severity }) => severity === 'warning'),
  }
}

/**
 * Returns a function that reads an Airflow option from Vault as Airflow would. Options are read on demand. They are
 * needed only when a container overrides an option, to compare the two values.
 */
function storedOptions(hub: OpenHub, options: VerifyReleaseOptions): StoredOption {
  const { kubectl, endpoint, roles, signal } = options
  const { vault, airflow } = hub.hub
  const read: StoredOption = async (option) => {
    const [role] = roles
    const secret = airflow.options.get(option)
    if (role === undefined || secret === undefined) return undefined
    try {
      const tokens = await requestRoleTokens(hub, kubectl, { ...resolveReleaseName(hub, options), roles: [role] })
      const found = await withClient(connect(hub, { as: role, endpoint, jwt: tokens.get(role.name)?.jwt }), (client) =>
        readSecret(client, vault.mount, `${vault.projects}/${optionKey(hub.hub, secret)}`, { signal }),
      )
      return found.kind === 'found' ? found.data.map((data) => data['value']) : sensitive(undefined)
    } catch (error) {
      // Ignore the error here. It is reported when the role's lookups are verified.
      if (error instanceof VaultError || error instanceof CommandError) return undefined
      throw error
    }
  }
  const known = new Map<string, ReturnType<StoredOption>>()
  return (option) => {
    const value = known.get(option) ?? read(option)
    known.set(option, value)
    return value
  }
}

/**
 * Tries to log in to each role and reports unexpected results. All `logins` must have the same service account and
 * audience.
 */
async function loginFindings(
  hub: OpenHub,
  logins: readonly [ForbiddenLogin, ...ForbiddenLogin[]],
  options: VerifyReleaseOptions,
): Promise<ReleaseFinding[]> {
  const [{ account, role: first }] = logins
  const own = { kind: 'account', name: accountName(account) } as const
  const token = await requestToken(options.kubectl, account, asPlatformLogin(first.login)?.audience)
  if (token.jwt === undefined)
    return [
      {
        ...own,
        severity: 'unchecked',
        message: `team isolation was not tested: ${token.reason}`,
        hint: NO_ACCOUNT_TOKEN,
      },
    ]
  const findings: ReleaseFinding[] = []
  for (const { role } of logins) {
    const refusal = await logIn(hub, role, token.jwt, options)
    if (refusal === undefined)
      findings.push({
        ...own,
        severity: 'error',
        message: `this account can log in as ${role.name} and read that team's entries`,
        hint: `give each team's role dedicated service accounts. Run ${plenum('plan')} to see whether the role was changed in Vault`,
      })
    else if (!['vault-denied', 'vault-bad-request'].includes(refusal.code))
      findings.push({
        ...own,
        severity: 'unchecked',
        message: `could not check whether role ${role.name} rejects this account: ${refusal.message}`,
        hint: undefined,
      })
  }
  return findings
}

/** Tries to log in and returns the error, or undefined if Vault accepts the login. */
async function logIn(
  hub: OpenHub,
  role: HubRole,
  jwt: Sensitive<string>,
  { endpoint, signal }: VerifyReleaseOptions,
): Promise<VaultError | undefined> {
  signal.throwIfAborted()
  try {
    // The monitor must not take this login for one of Airflow's.
    const marked = { ...endpoint, connection: { ...endpoint.connection, mark: PROBE } }
    await withClient(openClient(marked, noToken), (client) => tokensFor(hub, { as: role, endpoint, jwt }).token(client))
    return undefined
  } catch (error) {
    if (error instanceof VaultError) return error
    throw error
  }
}
