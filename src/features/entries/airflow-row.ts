/** Runs `programs/row.py` where an environment's Airflow runs. A value travels only on Python's standard input. */
import { existsSync } from 'node:fs'
import { NO_WAIT_VARIABLE } from '../../airflow/settings.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { pythonProgram } from '../../base/system/python-program.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { withStep } from '../../core/runtime/observer.ts'
import { isSystemdHost } from '../../core/systemd/host.ts'
import { hostUnitName } from '../../core/systemd/unit-name.ts'
import { findWorkloads, locationOf } from '../../core/workloads/find.ts'
import type { Component, FoundWorkloads, Obstacle, Workload } from '../../core/workloads/workload.ts'

export interface ReachedAirflow extends FoundWorkloads {
  /** The workload that uses the database. */
  readonly database: Workload
}

/** From Airflow 3, the API server decrypts the rows for tasks, and workers cannot reach the database. */
const WITH_DATABASE: readonly Component[] = ['api-server', 'all', 'scheduler']

export async function reachAirflow(session: Session): Promise<ReachedAirflow | Obstacle> {
  // A visitor of the web UI must not start programs on this machine.
  if (session.visitor !== undefined)
    return { cause: 'no-consent', message: 'the web UI does not ask Airflow', hint: 'use the command line' }
  if (session.isDryRun === true && locationOf(session) !== undefined)
    return { cause: 'no-consent', message: 'a dry run does not ask Airflow', hint: 'omit --dry-run' }
  const services = session.isDryRun === true ? [] : await joinedServices(session)
  const found = services.length > 0 ? { workloads: services, obstacles: [] } : await findWorkloads(session, session)
  const [database] = WITH_DATABASE.flatMap((wanted) => found.workloads.filter((one) => one.component === wanted))
  if (database !== undefined) return { ...found, database }
  return found.obstacles[0] ?? { cause: 'not-running', message: 'no scheduler is running', hint: 'start Airflow' }
}

/** Only root can enter the systemd services of a host that has joined this environment. */
async function joinedServices({ hub, environment }: Session): Promise<Workload[]> {
  const hasJoined = existsSync(`/etc/${hostUnitName('airflow', hub.name, environment)}`)
  if (!hasJoined || process.getuid?.() !== 0 || !isSystemdHost()) return []
  return (await import('../credentials/index.ts')).runningServices()
}

type RowOrder =
  | { readonly action: 'has-row' | 'is-in-environment' }
  /** The answer is whether the row then has the value. */
  | { readonly action: 'write'; readonly value: Sensitive<string>; readonly description: string | undefined }

const MARK = 'plenum-row '
const TIMEOUT_MS = 180_000

export async function askAboutRow(
  { observer, signal }: Session,
  workload: Workload,
  { kind, id }: Pick<Entry, 'kind' | 'id'>,
  order: RowOrder,
): Promise<boolean | Obstacle> {
  const program = ('value' in order ? order.value : sensitive('')).map((value) =>
    pythonProgram('programs/row.py', { ...order, kind, id, value, mark: MARK, noWaitVariable: NO_WAIT_VARIABLE }),
  )
  const { stdout, failure } = await withStep(observer, `ask ${workload.name}`, () =>
    workload.runPython(program, { timeoutMs: TIMEOUT_MS, signal }),
  )
  const lines = stdout.reveal().split('\n')
  const answer = [true, false].find((one) => lines.includes(MARK + one))
  const hint = 'check that `airflow db check` works there'
  return answer ?? { cause: 'failed', message: failure?.message ?? `${workload.name} did not answer`, hint }
}
