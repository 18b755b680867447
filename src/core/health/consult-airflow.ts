/** Decides whether `verify` or `why` may ask Airflow now, asks it, and keeps the result for the other views. */
import { type CheckResult, VERDICT } from '../../hub/formats/check-result.ts'
import { type HubRole, shortRoleName } from '../../hub/index.ts'
import type { Session } from '../entries/find.ts'
import { type AirflowReport, askAirflow, type AskOptions } from '../probe/ask.ts'
import { notChecked } from '../probe/verdict.ts'
import { isOthersTurn } from '../runtime/embedded/turn.ts'
import { type FindOptions, findWorkloads, locationOf } from '../workloads/find.ts'
import { runChecks } from './checks.ts'
import type { EntryScope } from './entry-states.ts'
import { saveLastProbe } from './last-probe.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface AirflowOptions extends Pick<FindOptions, 'kubectl' | 'release' | 'namespace'> {
  /** If false, nothing is run where Airflow runs. Default true. */
  readonly asksAirflow?: boolean | undefined
}

interface Consultation extends AirflowOptions, EntryScope, Pick<AskOptions, 'key' | 'lookups' | 'extraIds'> {
  readonly startedAt: number
  /** Airflow's roles whose login from this machine has just been rejected. */
  readonly rejected: readonly HubRole[]
  /** The results of `runChecks`, without `airflow-address`. */
  readonly earlier: readonly CheckResult[]
}

export interface Consulted extends AirflowReport {
  /** The names of the roles with which Airflow read everything that it was asked for. */
  readonly confirmed: ReadonlySet<string>
}

/** The returned checks include `earlier`. */
export async function consultAirflow(session: Session, options: Consultation): Promise<Consulted> {
  const refusal = reasonNotToAsk(session, options)
  const { checks, answers } = refusal === undefined ? await ask(session, options) : { checks: [refusal], answers: [] }
  const passed = checks.flatMap(({ code, state, workloads = [] }) =>
    code === VERDICT && state === 'ok' ? workloads : [],
  )
  const confirmed = new Set(
    answers.flatMap(({ workload, role, lookups }) => (lookups.length > 0 && passed.includes(workload) ? role : [])),
  )
  // An agent may still answer from its cache or with an earlier token, which proves nothing about its next login.
  for (const role of options.rejected)
    if (session.target.agent?.ports[shortRoleName(role)] !== undefined) confirmed.delete(role.name)
  // Airflow logged in and this machine could not, so the files here are not the ones that Airflow reads.
  const spare = options.rejected.filter(({ name }) => confirmed.has(name)).map(shortRoleName)
  const earlier = options.earlier.map((one) =>
    isProblemOf(one, 'role-files', spare) ? { ...one, state: 'warning' as const } : one,
  )
  const address = answers.length > 0 ? [] : await runChecks(session, { checks: ['airflow-address'] })
  return { checks: [...earlier, ...address.filter(({ omitted }) => !omitted), ...checks], answers, confirmed }
}

async function ask(session: Session, options: Consultation): Promise<AirflowReport> {
  const how = { ...options, observer: session.observer, signal: session.signal }
  const found = await findWorkloads(session, how)
  const { checks, answers } = await askAirflow(session, found, how)
  // One environment variable says nothing about the others in its entry.
  if (options.entry === undefined || options.lookups.some(({ kind }) => kind !== 'env'))
    await saveLastProbe(session, checks, options)
  const lacksPods =
    options.kubectl !== undefined &&
    options.entry === undefined &&
    found.workloads.length === 0 &&
    found.obstacles.some(({ cause }) => cause === 'not-running')
  return { checks: lacksPods ? checks.map((one) => ({ ...one, state: 'problem' })) : checks, answers }
}

function reasonNotToAsk(session: Session, { asksAirflow, rejected, earlier }: Consultation): CheckResult | undefined {
  if (asksAirflow === false)
    return notChecked('only this machine was asked', 'run the command without --no-airflow or --airflow')
  // A visitor must not start programs on this machine.
  if (session.visitor !== undefined) {
    const reason = session.borrowed ? 'the embedded server is stopped' : 'the web UI starts no probe'
    return notChecked(reason, `run ${plenum('verify')}`)
  }
  const location = locationOf(session)
  // `plenum run` starts an interpreter together with the server, so neither runs now. Containers are asked, and fail.
  // Another command's temporary server would answer, and then stop.
  if (session.endpoint.connection.local !== undefined && (location?.python !== undefined || isOthersTurn(session)))
    return notChecked(
      'the embedded server is stopped',
      `check again while ${plenum('run')} or ${plenum('up')} is running`,
    )
  const names = rejected.filter(({ login }) => login === undefined).map(shortRoleName)
  const sharesFiles = (location?.python ?? location?.compose) !== undefined
  if (
    earlier.some(
      (one) => isProblemOf(one, 'role-secret-id', names) || (sharesFiles && isProblemOf(one, 'role-files', names)),
    )
  )
    return notChecked('another rejected login could lock its role out', 'fix the login, then check again')
  return undefined
}

function isProblemOf({ code, state, subject }: CheckResult, wanted: string, roles: readonly string[]): boolean {
  return code === wanted && state === 'problem' && roles.includes(subject ?? '')
}
