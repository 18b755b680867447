/**
 * The list of health checks. `status`, `verify`, `why`, `monitor` and the published status each select from it.
 *
 * Invariant: every view has a result for every check without `appliesTo`. If omitted or denied, it is `not-checked`.
 */
import type { CheckResult } from '../../hub/formats/check-result.ts'
import type { Session } from '../entries/find.ts'
import { checkAirflowAddress } from './airflow-address.ts'
import { checkBackend, mayLackBackend } from './backend.ts'
import { checkBackup } from './backup.ts'
import { checkChartValues } from './chart-values.ts'
import { type CheckContext, type CheckOptions, createContext } from './context.ts'
import { checkCredentials, checkFiles, checkLiveSecretIds, checkManagedSettings } from './credentials.ts'
import { isDenied } from './denied.ts'
import { checkDisks } from './disks.ts'
import { checkDrift } from './drift.ts'
import { checkDagIds, checkEntries } from './entries.ts'
import { checkExposures } from './exposures.ts'
import { checkKeyShares } from './key-shares.ts'
import { checkLastProbe, isPassedProbe } from './last-probe.ts'
import { checkMaintenance } from './maintenance.ts'
import { checkMasking } from './masking.ts'
import { denied, note, notChecked, type Outcome, problemsOf, resultOf, checkoutNeeded } from './outcome.ts'
import { checkRevocations } from './revocations.ts'
import { checkRoleLogins } from './role-logins.ts'
import { checkRotationAdmins } from './rotation-admins.ts'
import { checkRotations } from './rotations.ts'
import { checkMembers } from './server.ts'
import { checkUnfinished } from './unfinished.ts'
import { checkRevokedValues, checkValues } from './values.ts'
import { hasExports } from '../runtime/exported-env.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { checkContainers } from './containers.ts'
import { checkEnvFiles } from './env-files.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { hasCheckout } from '../runtime/visitor.ts'

export type CheckName =
  | 'server'
  | 'members'
  | 'login'
  | 'entries'
  | 'values'
  | 'dag-ids'
  | 'drift'
  | 'unfinished'
  | 'revocations'
  | 'revoked-values'
  | 'exposures'
  | 'credentials'
  | 'role-files'
  | 'role-secret-id'
  | 'managed-settings'
  | 'role-logins'
  | 'airflow'
  | 'airflow-address'
  | 'chart-values'
  | 'service-env'
  | 'container-state'
  | 'masking'
  | 'backend'
  | 'rotations'
  | 'rotation-admins'
  | 'backup'
  | 'key-shares'
  | 'maintenance'
  | 'disks'
  | 'review'
  | 'audit'

interface Check {
  readonly title: string
  /** Absent if a view runs the check itself, because it needs no session or belongs to one feature. */
  readonly run?: (context: CheckContext, earlier: readonly Outcome[]) => Outcome | Promise<Outcome>
  /** The checks to wait for, if they are selected. They come earlier in the list. */
  readonly after?: readonly CheckName[]
  readonly needsOperator?: true
  /** Reads this machine's files or containers. */
  readonly needsCheckout?: true
  /** The check has no result at all in a hub to which it does not apply. */
  readonly appliesTo?: (hub: OpenHub) => boolean
  /** A command that runs the check. Default: `status`. */
  readonly command?: string
}

const CHECKS: Readonly<Record<CheckName, Check>> = {
  server: { title: "Vault's nodes" },
  login: { title: 'your login' },
  members: { title: 'replication', run: checkMembers, command: 'monitor --once' },
  entries: { title: 'entries', run: checkEntries },
  drift: { title: 'drift', run: checkDrift },
  'role-logins': { title: "the roles' access", run: checkRoleLogins, command: 'verify' },
  values: { title: 'value formats', run: checkValues, after: ['drift'] },
  'revoked-values': { title: 'revoked values', run: checkRevokedValues, after: ['drift', 'role-logins'] },
  revocations: { title: 'active revocations', run: checkRevocations, needsOperator: true },
  exposures: { title: 'exposed secrets', run: checkExposures, after: ['drift'], needsOperator: true },
  unfinished: { title: 'unfinished operations', run: checkUnfinished },
  'dag-ids': { title: 'ids in DAGs', run: checkDagIds, needsCheckout: true },
  credentials: { title: 'expiry', run: checkCredentials, needsOperator: true },
  'role-files': { title: 'credential files', run: checkFiles, needsCheckout: true },
  'role-secret-id': { title: 'secret IDs', run: checkLiveSecretIds, needsOperator: true },
  'managed-settings': { title: 'managed services', run: checkManagedSettings, needsCheckout: true },
  airflow: { title: 'lookups in Airflow', run: checkLastProbe, command: 'verify' },
  'airflow-address': {
    title: 'airflow_address',
    run: (context, [probe]) => checkAirflowAddress(context, probe?.findings.some(isPassedProbe) === true),
    after: ['airflow'],
  },
  'chart-values': {
    title: "the chart's generated values",
    run: ({ session }) => checkChartValues(session),
    needsCheckout: true,
    appliesTo: ({ hub, target }) =>
      target.chartValues !== undefined ||
      (target.airflowLocation?.kubernetes !== undefined && envVarsOf(hub, { kind: 'airflow' }).length > 0),
  },
  'service-env': {
    title: 'env files',
    run: checkEnvFiles,
    needsCheckout: true,
    appliesTo: (open) => open.served?.environment === open.environment || hasExports(open),
  },
  'container-state': {
    title: 'running containers',
    run: checkContainers,
    needsCheckout: true,
    appliesTo: ({ hub, served }) => served !== undefined || hub.projects.some(({ services }) => services !== undefined),
  },
  masking: { title: 'log masking', run: checkMasking },
  backend: {
    title: 'the secrets backend',
    run: ({ session }) => checkBackend(session),
    needsCheckout: true,
    appliesTo: mayLackBackend,
  },
  rotations: { title: 'rotations', run: checkRotations, after: ['drift'], needsOperator: true },
  'rotation-admins': {
    title: "the rotations' admins",
    run: checkRotationAdmins,
    needsOperator: true,
    appliesTo: ({ hub }) => hub.entries.some(({ rotate }) => rotate?.admin !== undefined),
  },
  backup: { title: 'backups', run: checkBackup, needsOperator: true },
  'key-shares': {
    title: "the holders' files",
    run: ({ session }) => checkKeyShares(session),
    appliesTo: ({ target }) => target.kind === 'remote',
  },
  maintenance: {
    title: 'the maintenance service',
    run: checkMaintenance,
    appliesTo: ({ target }) => !!target.maintenance,
  },
  disks: {
    title: 'disk space',
    run: checkDisks,
    needsOperator: true,
    appliesTo: ({ target }) => target.maintenance?.skip.includes('disks') === false,
  },
  review: { title: 'access reviews', command: 'monitor --once' },
  audit: { title: 'audit logs', command: 'monitor --once' },
}

const NAMES = Object.keys(CHECKS) as CheckName[]

/** `verify` and `why` read entries as Airflow does and then ask it, which shows more than these checks would. */
export const SHOWN_BY_LOOKUPS: readonly CheckName[] = [
  'server',
  'login',
  'entries',
  'values',
  'airflow',
  'airflow-address',
]

export function applies(name: CheckName, hub: OpenHub): boolean {
  return CHECKS[name].appliesTo?.(hub) !== false
}

export interface Selection extends CheckOptions {
  readonly checks: readonly CheckName[]
  /** The checks whose results the caller supplies. */
  readonly own?: readonly CheckName[] | undefined
}

export type Outcomes = ReadonlyMap<CheckName, Outcome>

/** The session's login must have worked already, or every check would repeat it. Rejects only if the signal aborts. */
export async function runChecks(session: Session, selection: Selection): Promise<CheckResult[]> {
  return resultsOf(await measure(session, selection), selection.own)
}

/** Like `runChecks`, but returns each check's summary and metrics too. */
export async function measure(session: Session, selection: Selection): Promise<Outcomes> {
  const context = createContext(session, selection)
  const running = new Map<CheckName, Promise<Outcome>>()
  for (const name of NAMES.filter((one) => selection.checks.includes(one) && applies(one, session))) {
    const earlier = Promise.all(CHECKS[name].after?.flatMap((one) => running.get(one) ?? []) ?? [])
    running.set(
      name,
      earlier.then((outcomes) => runOne(CHECKS[name], context, outcomes)),
    )
  }
  return new Map(await Promise.all([...running].map(async ([name, outcome]) => [name, await outcome] as const)))
}

async function runOne(
  { title, run, needsOperator, needsCheckout }: Check,
  context: CheckContext,
  earlier: readonly Outcome[],
): Promise<Outcome> {
  if (run === undefined) throw new RangeError(`the view must check ${title} itself`)
  if (needsOperator && context.isTeammate) return { findings: [denied(title)] }
  if (needsCheckout && !hasCheckout(context.session)) return { findings: [checkoutNeeded(title)] }
  try {
    return await run(context, earlier)
  } catch (error) {
    context.session.signal.throwIfAborted()
    return { findings: isDenied(error) ? [denied(title)] : problemsOf(error), failure: { error } }
  }
}

export function resultsOf(outcomes: Outcomes, own: readonly CheckName[] = []): CheckResult[] {
  return NAMES.flatMap((name) => {
    const { title, command = 'status', appliesTo } = CHECKS[name]
    const outcome = outcomes.get(name)
    if (outcome === undefined)
      return own.includes(name) || appliesTo !== undefined
        ? []
        : resultOf(name, notChecked(title, `run ${plenum(command)}`, { omitted: true }))
    const { findings, summary = `${title}: ok` } = outcome
    return (findings.length > 0 ? findings : [note(summary)]).map((one) => resultOf(name, one))
  })
}
