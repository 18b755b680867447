/** Checks that an Airflow without containers no longer needs the rows of some entries. */
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { requireServed } from '../../../core/probe/served.ts'
import { compareWithReal } from '../../../core/reconcile/verify-interpreter.ts'
import { type VerificationOptions, verifyWithCredentials } from '../../../core/reconcile/verify-roles.ts'
import { findLocalWorkloads } from '../../../core/workloads/local.ts'
import { accessOf } from '../../../hub/index.ts'
import { rowsNeeded } from '../../import/index.ts'
import type { Planned } from '../plan/plan.ts'

interface ServedOptions extends Pick<VerificationOptions, 'endpoint' | 'user' | 'observer' | 'signal'> {
  readonly python: string
  readonly entries: readonly ProbedId[]
}

/**
 * Asks the running processes. If there are none, asks the interpreter with the settings that it will start with.
 * @throws {ImportError} 'finish-rows-needed'
 */
export async function requireHostServed(planned: Planned, options: ServedOptions): Promise<void> {
  const { hub, project, connection, survey } = planned
  const [key, access] = [fingerprintKey(), accessOf(hub.hub, hub.target)]
  const report = await verifyWithCredentials(hub, { ...options, access, key })
  const home = survey.database.state === 'read' ? survey.database.airflowHome : undefined
  const found = await findLocalWorkloads(hub, options.python, home)
  const isStopped = found.obstacles.length === 0 && found.workloads.every(({ runsAsUser }) => runsAsUser)
  const startsWithRun = connection !== undefined && project.deployment.kind === 'elsewhere'
  if (!isStopped || !startsWithRun) {
    const hint = startsWithRun ? `restart Airflow with ${plenum('run')}` : 'start Vault, and restart Airflow'
    const refuse = (why: string): Error => rowsNeeded(why, hint)
    await requireServed(hub, { ...options, key, lookups: report.lookups, findWorkloads: async () => found, refuse })
    return
  }
  const subjects = new Set(options.entries.map(subjectOf))
  const lookups = report.lookups.filter((one) => subjects.has(subjectOf(one)))
  const asked = { ...options, access, key, report: { ...report, lookups }, isForRun: true }
  const { findings } = await compareWithReal(hub, asked).catch((error: unknown) => {
    throw error instanceof CommandError ? rowsNeeded(error.message, error.hint) : error
  })
  const resolved = new Set(lookups.flatMap((one) => (one.outcome.kind === 'resolved' ? subjectOf(one) : [])))
  const served = new Set(findings.flatMap((one) => (one.difference === undefined ? subjectOf(one) : [])))
  const unserved = [...subjects].find((one) => !resolved.has(one) || !served.has(one))
  if (unserved !== undefined)
    throw rowsNeeded(`Airflow does not get ${unserved} from Vault`, `run ${plenum('verify')} to see why`)
}
