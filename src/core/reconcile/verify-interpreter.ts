/**
 * `plenum verify --airflow PYTHON`: repeats Plenum's lookups from this machine, through the secrets backend of a local
 * interpreter. The interpreter gets Plenum's settings if it has no backend configured.
 */
import { withInlineKwargs } from '../../airflow/settings.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import { findProgram } from '../../base/system/programs.ts'
import { asPlatformLogin, centralReader, type HubRole, readersOf, roleOf } from '../../hub/index.ts'
import {
  airflowSettings,
  expectedKwargs,
  kwargsOnThisMachine,
  needsOtherMachine,
  settingsFile,
  settingsOnThisMachine,
} from '../credentials/airflow-files.ts'
import { withBackend } from '../runtime/backend-choice.ts'
import { hasDeclaredVersions } from '../probe/advice.ts'
import { type Answered, type LookupResult, subjectOf } from '../probe/answer.ts'
import { type Cause, causesOf, explainFailure, lostOptionCauses } from '../probe/causes.ts'
import { type ProbeOrder, runProbe } from '../probe/run.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { differingFields } from '../verify/digest.ts'
import type { Lookup, LookupOutcome, VerifyReport } from '../verify/findings.ts'
import { launchedWorkload } from '../workloads/launcher.ts'
import type { VerificationOptions } from './verify-roles.ts'

/** The results of repeating the lookups through the secrets backend of a real Airflow installation. */
export interface RealReport {
  readonly airflow: string
  readonly provider: string
  readonly findings: readonly RealFinding[]
  /** Problems in Airflow's settings that make its lookups fail. */
  readonly causes: readonly Cause[]
}

interface RealFinding extends Lookup {
  /** How the real backend's result differs from Plenum's. Undefined if they match. */
  readonly difference: string | undefined
}

interface RealOptions extends Pick<VerificationOptions, 'access' | 'endpoint' | 'tokens' | 'observer' | 'signal'> {
  readonly python: string
  readonly report: VerifyReport
  readonly key: FingerprintKey
  /** Asks at the embedded server's present port, which `plenum run` would write into the kwargs file. */
  readonly isForRun?: boolean
}

/**
 * Repeats the lookups through the real Airflow backend. Starts Python once per role, because an Airflow process has
 * only one backend.
 */
export async function compareWithReal(hub: OpenHub, options: RealOptions): Promise<RealReport> {
  const { access, report } = options
  const asking = new Set(report.lookups.map(({ role }) => role))
  const [first = roleOf(access, centralReader(hub.hub)), ...others] = readersOf(access).filter(({ name }) =>
    asking.has(name),
  )
  let all = await compareOneRole(hub, first, options)
  for (const role of others) {
    const { findings, causes } = await compareOneRole(hub, role, options)
    all = { ...all, findings: [...all.findings, ...findings], causes: [...all.causes, ...causes] }
  }
  warnOfOtherVersions(all, hub, options.observer)
  return all
}

async function compareOneRole(hub: OpenHub, role: HubRole, options: RealOptions): Promise<RealReport> {
  const { endpoint, report, key, tokens } = options
  const lookups = report.lookups.filter((one) => (one.role ?? role.name) === role.name)
  const jwt = tokens?.get(role.name)?.jwt
  const login = asPlatformLogin(role.login)
  const token = jwt && login && { path: login.tokenFile, jwt }
  // A check must not run code from the project's folder, where the copy of Plenum's backend is.
  const plain = withBackend(hub, 'provider')
  const settings = (token === undefined ? airflowSettings : settingsOnThisMachine)(plain, role, endpoint)
  const isElsewhere = token === undefined && needsOtherMachine(hub, role)
  const written = isElsewhere ? kwargsOnThisMachine(hub, role) : expectedKwargs(hub, role, settings)
  // Keyword arguments in the environment would override that file, and the check must show that.
  const hasMoved =
    options.isForRun === true &&
    hub.target.kind === 'embedded' &&
    written.reveal()['url'] !== endpoint.address &&
    hub.env.all()['AIRFLOW__SECRETS__BACKEND_KWARGS'] === undefined
  const kwargs = hasMoved ? written.map((all) => ({ ...all, url: endpoint.address })) : written
  const handed = {
    settings: isElsewhere || hasMoved ? withInlineKwargs(settings, kwargs.reveal()) : settings,
    kwargs,
    token,
  }
  const answer = await askInterpreter(hub, { key, lookups, handed }, options)
  const findings = lookups.map(({ outcome, ...lookup }) => ({
    ...lookup,
    difference: differenceOf(outcome, answer.results.get(subjectOf(lookup))),
  }))
  const isSame = findings.every(({ difference }) => difference === undefined)
  const causes = isSame ? [] : causesOf(answer.backend, `the settings in ${shown(settingsFile(hub, role))}`)
  const { airflow, provider = 'none' } = answer
  return { airflow, provider, findings, causes: [...causes, ...lostOptionCauses(answer)] }
}

/** @throws {CommandError} if the interpreter cannot be started or its backend cannot be built. */
async function askInterpreter(hub: OpenHub, order: ProbeOrder, { python, signal }: RealOptions): Promise<Answered> {
  const hint = 'specify a Python interpreter that has Airflow installed'
  // The whole environment, as for an Airflow that is started from this shell.
  const env = hub.env.all()
  const workload = launchedWorkload(
    { name: python, component: 'all', project: undefined },
    { program: python, args: ['-'], env, hint },
  )
  const answer = await runProbe(workload, order, { signal })
  if (answer.kind === 'answered') return answer
  if (answer.kind === 'broken') {
    const { failure, kwargsFrom } = answer
    const kwargs = kwargsFrom === undefined ? '' : ` (keyword arguments from ${kwargsFrom})`
    throw brokenBackend(python, `${failure.error}${kwargs}: ${explainFailure(failure, kwargsFrom).message}`)
  }
  if (findProgram(python, env) !== undefined) throw brokenBackend(python, answer.obstacle.message)
  throw new CommandError('python-not-started', `${python}: program not found`, { hint })
}

function brokenBackend(python: string, reason: string): CommandError {
  return new CommandError('python-backend-broken', `${python}: cannot create the secrets backend: ${reason}`, {
    hint: 'specify an interpreter that has apache-airflow and apache-airflow-providers-hashicorp installed, for example --airflow ~/airflow/venv/bin/python. Also check that the backend kwargs are a JSON object',
  })
}

function differenceOf(ours: LookupOutcome, real: LookupResult | undefined): string | undefined {
  if (real === undefined) return 'returned no result'
  if (ours.kind !== 'resolved') return real.source === 'none' ? undefined : 'found a value, but Plenum did not'
  if (real.source === 'none') return real.failure === undefined ? 'found nothing' : `raised ${real.failure.error}`
  const different = differingFields(ours.digests, real.digests)
  return different.length === 0 ? undefined : `returned a different value for ${different.join(', ')}`
}

function warnOfOtherVersions({ airflow, provider }: RealReport, { hub }: OpenHub, observer: Observer): void {
  const { airflow: declared } = hub
  if (hasDeclaredVersions(hub, { airflow, provider })) return
  warn(
    observer,
    `the Python interpreter has Airflow ${airflow} and provider ${provider}, but ${shown(hub.file)} declares ${declared.version} and ${declared.provider}`,
    'update the declared versions, or specify the interpreter that your Airflow runs on',
  )
}
