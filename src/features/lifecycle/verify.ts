/**
 * Verifies a hub: runs the health checks that concern lookups, reads every declared entry from this machine, checks that
 * no role can read more than it should, and asks Airflow what it gets.
 */
import { randomBytes } from 'node:crypto'
import { CommandError, ProblemsError, usageError } from '../../base/findings/failure.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { hasUnfinishedRestore, unfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { warnOfExpiringCredentials } from '../../core/credentials/expiry-warnings.ts'
import type { Session } from '../../core/entries/find.ts'
import { findBySpelling } from '../../core/entries/spelling.ts'
import { type CheckName, runChecks, SHOWN_BY_LOOKUPS } from '../../core/health/checks.ts'
import { type AirflowOptions, consultAirflow } from '../../core/health/consult-airflow.ts'
import { doubtsSecretId } from '../../core/health/role-files.ts'
import { requestRoleTokens } from '../../core/kubernetes/account-tokens.ts'
import type { DagCode } from '../../core/kubernetes/check-sharing.ts'
import { findRelease } from '../../core/kubernetes/find-release.ts'
import type { Kubectl } from '../../core/kubernetes/kubectl.ts'
import { type ReleaseOptions, resolveReleaseName } from '../../core/kubernetes/release.ts'
import { checksOfInterpreter, checksOfRelease, type Verified } from '../../core/reconcile/verified.ts'
import { compareWithReal } from '../../core/reconcile/verify-interpreter.ts'
import { verifyRelease } from '../../core/reconcile/verify-release.ts'
import { missingCredentials, requireVaultReachable, verifyWithCredentials } from '../../core/reconcile/verify-roles.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, silent } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { requireCredentials } from '../../core/runtime/role-files.ts'
import { checkServing } from '../../core/workloads/serving.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import type { VerifyReport } from '../../core/verify/index.ts'
import { judgeReport } from '../../core/verify/results.ts'
import { readDeployedCode } from '../../core/workloads/deployed-code.ts'
import { locationOf } from '../../core/workloads/find.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import {
  accessOf,
  hasExternalLogin,
  type HubRole,
  isRoleInUse,
  projectOfRole,
  readerOfProject,
  readersOf,
  roleOf,
  shortRoleName,
} from '../../hub/index.ts'
import { caseInsensitiveEntries } from '../../hub/spellings.ts'
import { readingCode } from '../../sources/clean-up/index.ts'
import { readDagCode } from '../../sources/dags/index.ts'
import { noToken, type VaultClient } from '../../vault/index.ts'
import { findDagCode, findDagIds } from '../uses/index.ts'
import { type UserLogin, withUserLogin } from './verify-login.ts'
import { isDevelopment, LOCAL_VAULT } from '../../hub/local-vault.ts'
import { refusalOfLocalVault } from '../../core/runtime/served.ts'
import { fillHint } from '../../core/verify/hints.ts'
import { needsAdministrator } from '../../core/admin/state.ts'
import { applyPlan } from '../../core/apply/index.ts'
import { planSettings } from '../../core/health/drift.ts'
import type { LookupFinding } from '../../core/verify/findings.ts'
import { shellQuote } from '../../airflow/index.ts'
import { storesLogin } from '../../core/runtime/stored-logins.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** With `kubectl`, roles log in with tokens from the cluster, and the release's workloads are checked and asked. */
export interface VerifyHubOptions extends OperationOptions, ReleaseOptions, AirflowOptions {
  /**
   * Path of a Python interpreter that has Airflow installed. If set, the lookups are repeated through its secrets
   * backend with this machine's settings, and the environment's `airflow_location` is not asked.
   */
  readonly python?: string | undefined
  /** Verifies only this project's entries and who can read them. Default: the whole hub. */
  readonly project?: string | undefined
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function verifyOpenHub(hub: OpenHub, options: VerifyHubOptions): Promise<Verified> {
  const { python, project, kubectl, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  if (kubectl !== undefined && hub.target.kind !== 'remote')
    throw usageError(
      `pods cannot reach ${LOCAL_VAULT[hub.target.kind]}`,
      'use -e to select an environment that has a Vault address',
    )
  if (python !== undefined && accessOf(hub.hub, hub.target).roles.some(hasExternalLogin))
    throw usageError(
      "--airflow uses Plenum's settings, which `airflow_auth: external` does not have",
      'set airflow_location.python in plenum.yaml, and omit --airflow',
    )
  if (hasUnfinishedRestore(hub)) throw new ProblemsError([unfinishedRestore()])
  await checkServing(hub, options).catch((error: unknown) => {
    // This error advises `plenum up`, which a folder that reads an external Vault refuses.
    const isStopped = error instanceof CommandError && error.code.endsWith('-not-running')
    throw (isStopped && refusalOfLocalVault(hub)) || error
  })
  const recorded = kubectl && locationOf(hub)?.kubernetes
  const { release = recorded?.release, namespace = recorded?.namespace } = options
  const asksAirflow = options.asksAirflow !== false && (python === undefined || kubectl !== undefined)
  let anonymous: VaultClient | undefined
  return withVault({
    hub,
    observer,
    signal,
    // Airflow's Python backend connects over HTTP, but a `readOnly` server has no HTTP listener.
    readOnly: python === undefined,
    enter: (endpoint) => (anonymous = openClient(endpoint, noToken)),
    intent: 'none',
    async work(endpoint, client) {
      await requireVaultReachable(endpoint, signal)
      const session = { ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }
      if (endpoint.connection.local !== undefined) await updateRolesInCopy(session)
      const verify = (user: UserLogin): Promise<Verified> =>
        verifyIn(user instanceof Error ? session : { ...session, client: user }, user, {
          ...options,
          release,
          namespace,
          asksAirflow,
        })
      return client === anonymous ? withUserLogin(session, verify) : verify(client)
    },
  })
}

/** A stopped server is checked in a copy in memory, which gets the policies and roles that its next start writes. */
async function updateRolesInCopy(session: Session): Promise<void> {
  const { hub, target, client, signal } = session
  const plan = await planSettings({ ...session, observer: silent })
  const how = { client, hub, access: accessOf(hub, target), concurrency: client.pace, random: randomBytes, signal }
  await applyPlan({ ...plan, changes: plan.changes.filter(needsAdministrator) }, { ...how, resolved: [] })
}

async function verifyIn(session: Session, user: UserLogin, options: VerifyHubOptions): Promise<Verified> {
  const { hub, target, endpoint, observer, signal } = session
  const { python, project, kubectl } = options
  const [access, key, startedAt] = [accessOf(hub, target), fingerprintKey(), Date.now()]
  const readers = project === undefined ? readersOf(access) : [roleOf(access, readerOfProject(hub, project))]
  const roles = access.roles.filter(
    (role) => project === undefined || readers.includes(role) || projectOfRole(role) === project,
  )
  const earlier = await runListed(session, user, options, roles)
  requireRevocationsEnforced(earlier)
  await warnOfExpiringCredentials(session, access, endpoint.storeId, observer)

  const dags =
    kubectl && hub.teams === 'apart'
      ? ((await findDagCode(session)) ?? (await deployedDags(session, kubectl, options)))
      : undefined
  // A release's settings are compared with Plenum's, and an external login has none. Its pods are still asked.
  const release = readers.some(hasExternalLogin)
    ? undefined
    : kubectl && (await verifyRelease(session, { ...options, kubectl, endpoint, roles: readers, dags }))
  const tokens =
    kubectl && (await requestRoleTokens(session, kubectl, { ...resolveReleaseName(session, options), roles: readers }))
  const how = { access, endpoint, key, tokens, observer, signal }
  const inDoubt = roles.filter((role) => doubtsSecretId(session, role, earlier))
  const found = await verifyWithCredentials(session, { ...how, project, user, inDoubt })

  // Without a login here, Airflow's values would be compared with nothing.
  requireSomeLogin(session, user, readers, found)
  const logins = new Map(found.isolation.flatMap((one) => (one.expected === 'login' ? [[one.role, one]] : [])))
  const rejected = readers.filter(({ name }) => logins.has(name) && !logins.get(name)?.isUntried)
  // The interpreter would send the rejected secret ID again.
  const skipsReal = python === undefined || rejected.some((role) => inDoubt.includes(role))
  const real = skipsReal ? undefined : await compareWithReal(session, { ...how, python, report: found })
  const airflow = await consultAirflow(session, {
    ...options,
    key,
    lookups: [...found.lookups, ...(await otherSpellings(session, found.lookups))],
    startedAt,
    rejected,
    earlier,
  })

  const unused = access.roles.filter((role) => !isRoleInUse(hub, role)).map(({ name }) => name)
  const { report, checks: here } = judgeReport(withFillHint(session, found), new Set([...unused, ...airflow.confirmed]))
  // A login shows that a role has a live secret ID, unless the secret ID was borrowed for this run.
  const loggedIn = roles
    .filter(
      (role) =>
        airflow.confirmed.has(role.name) || (!logins.has(role.name) && !missingCredentials(session, role, endpoint)),
    )
    .map(shortRoleName)
  const isProven = ({ code, state, subject }: CheckResult): boolean =>
    code === 'role-secret-id' && state === 'not-checked' && loggedIn.includes(subject ?? '')
  const checks = [
    ...here,
    ...checksOfInterpreter(real),
    ...checksOfRelease(release),
    ...airflow.checks.filter((one) => !isProven(one)),
  ]
  return { report, real, ...(release && { release }), checks }
}

/** On a local Vault, a missing value gets the same command as in `plenum status`. */
function withFillHint({ endpoint, environment }: Session, report: VerifyReport): VerifyReport {
  const empty = new Set(report.lookups.filter(({ external, outcome }) => external && outcome.kind === 'missing'))
  if (endpoint.kind === 'remote') return report
  const hintOf = ({ kind, id, addHint }: LookupFinding): string | undefined => {
    if (empty.size > 1) return fillHint()
    return addHint?.split('\n')[0] ?? (kind === 'option' ? undefined : `run ${plenum(`add ${kind} ${shellQuote(id)}`)}`)
  }
  const lookups = report.lookups.map((one) => {
    if (empty.has(one)) return { ...one, addHint: hintOf(one) }
    return one.outcome.kind === 'missing' && isDevelopment(environment)
      ? { ...one, addHint: `run ${plenum('up')}` }
      : one
  })
  return { ...report, lookups }
}

/** Returns undefined if the pods cannot be read, which the release's checks report. */
async function deployedDags(
  session: Session,
  kubectl: Kubectl,
  options: VerifyHubOptions,
): Promise<DagCode | undefined> {
  if (options.asksAirflow === false) return undefined
  const code = await readDeployedCode(session, kubectl, await findRelease(session, kubectl, options), session.signal)
  return 'cause' in code || code.length === 0 ? undefined : { ...(await readDagCode(code)), files: readingCode(code) }
}

/** A run that could check nothing must not pass. */
function requireSomeLogin(session: Session, user: UserLogin, readers: readonly HubRole[], report: VerifyReport): void {
  if (report.isolation.some(({ isUntried }) => !isUntried)) return
  if (report.lookups.some(({ outcome }) => outcome.kind !== 'untried')) return
  if (!(user instanceof Error))
    throw new CommandError(
      'credentials-missing',
      "Airflow's credentials are not on this machine, and your token may not read the entries",
      {
        hint: `the token may have expired: run ${plenum('whoami')} to check it, and use one with the \`ci\` or \`operator\` role`,
      },
    )
  // On a machine that does not keep Airflow's login, the remedy is the user's own.
  const isElsewhere = (role: HubRole) => hasExternalLogin(role) || (!role.login && !storesLogin(session, role))
  if (user.code !== 'token-missing' || readers.some(isElsewhere)) throw user
  for (const role of readers) if (role.login === undefined) requireCredentials(session, role, session.endpoint.storeId)
}

/** Returns the DAGs' other spellings of marked entries. Only Airflow can show that it has the current list of them. */
async function otherSpellings(session: Session, lookups: readonly LookupFinding[]): Promise<LookupFinding[]> {
  const others: LookupFinding[] = []
  for (const { kind, id } of caseInsensitiveEntries(session.hub).length === 0 ? [] : await findDagIds(session)) {
    const marked = await findBySpelling(session, { kind, id })
    others.push(...lookups.flatMap((one) => (one.kind === kind && one.id === marked?.id ? { ...one, id } : [])))
  }
  return others
}

const NEED_LOGIN: readonly CheckName[] = ['role-secret-id', 'unfinished', 'revocations', 'revoked-values', 'dag-ids']

async function runListed(
  session: Session,
  user: UserLogin,
  { project, asksAirflow }: VerifyHubOptions,
  roles: readonly HubRole[],
): Promise<CheckResult[]> {
  const isAnonymous = user instanceof Error
  const checks: CheckName[] = ['role-files', 'masking', 'service-env', ...(isAnonymous ? [] : NEED_LOGIN)]
  if (asksAirflow !== false) checks.push('container-state')
  const own: CheckName[] = [...SHOWN_BY_LOOKUPS, 'role-logins', ...NEED_LOGIN]
  const readsValues = !isAnonymous
  const results = await runChecks(session, { checks, own, project, roles, isAnonymous, readsValues, findDagIds })
  if (!isAnonymous) return results
  const message = `revocations, unfinished operations and ids in DAGs were not checked: ${user.message}`
  return [
    ...results,
    { code: user.code, state: 'not-checked', subject: null, evidence: null, message, hint: user.hint ?? null },
  ]
}

const REVOCATION_ERRORS = ['revocation-pending', 'revocation-not-enforced', 'record-damaged'] as const

/** These end the run with their own error codes, before a revoked credential is used to log in. */
function requireRevocationsEnforced(checks: readonly CheckResult[]): void {
  const problems = REVOCATION_ERRORS.flatMap((code) =>
    checks
      .filter((one) => one.code === code && one.state === 'problem')
      .map(({ message, hint }) => ({ code, message, hint: hint ?? undefined })),
  )
  if (problems.length > 0) throw new ProblemsError(problems)
}
