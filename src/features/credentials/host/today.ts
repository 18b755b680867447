/** Finds what a host's Airflow gets before `join` connects it: in its systemd services, or in its clone. */
import { sensitive } from '../../../base/sensitive/index.ts'
import { readProcFile } from '../../../base/system/proc.ts'
import { run } from '../../../base/system/run.ts'
import { type OperationOptions, withStep } from '../../../core/runtime/observer.ts'
import { askForValues, type Question } from '../../../core/switch-over/ask-airflow.ts'
import type { Gap, Today } from '../../../core/switch-over/compare.ts'
import { parseAnswer, questionText } from '../../../core/switch-over/exchange.ts'
import { type VariableSet, withVariables } from '../../../core/switch-over/in-variables.ts'
import { SYSTEM_PATH } from '../../../core/systemd/host.ts'
import type { Workload } from '../../../core/workloads/workload.ts'
import { airflowProcesses } from '../processes.ts'
import { type Account, findAccount } from './account.ts'
import { type CheckTarget, serviceWorkload } from './check.ts'
import { type AirflowService, environmentOf, launchArguments, pythonOf, servicesOf } from './services.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface ServiceWithEnv {
  readonly service: AirflowService
  readonly env: ReadonlyMap<string, string>
}

const CLONE_MS = 3_600_000
const MAX_ANSWER = 2 ** 28

const usersOfAirflow = (): Set<string> =>
  new Set(airflowProcesses().flatMap(({ pid }) => /^Uid:\t(\d+)/m.exec(readProcFile(pid, 'status'))?.[1] ?? []))

function targetOf(account: Account, { service, env }: ServiceWithEnv, python?: string): CheckTarget {
  return { ...service, name: service.unit, python: python ?? pythonOf(account, service, env.get('PATH')) }
}

/** Returns the running systemd services of every user that has an Airflow process. Needs root. @throws {CommandError} */
export async function runningServices(): Promise<Workload[]> {
  const workloads = []
  for (const uid of usersOfAirflow()) {
    const account = await findAccount(uid)
    if (account === undefined) continue
    for (const service of (await servicesOf(account)).filter(({ pid }) => pid !== 0))
      workloads.push(serviceWorkload(targetOf(account, { service, env: await environmentOf(service) })) ?? [])
  }
  return workloads.flat()
}

export async function todayInServices(
  { account, services }: { readonly account: Account; readonly services: readonly ServiceWithEnv[] },
  question: Question,
  options: OperationOptions & { readonly python?: string | undefined; readonly isServed: boolean },
): Promise<Today> {
  const running = services.filter(({ service }) => service.pid !== 0)
  const workloads = (running.length > 0 ? running : services).flatMap(
    (one) => serviceWorkload(targetOf(account, one, options.python)) ?? [],
  )
  const isRunning = usersOfAirflow().has(String(account.uid))
  const unseen: Gap =
    services.length > 0
      ? {
          message: "Airflow's database, because its Python was not found",
          hint: 'pass --python',
          isBlocking: isRunning,
        }
      : {
          message: `the Airflow of user ${account.name}, because no systemd service starts it`,
          hint: `as that user, run ${plenum('adopt', 'ENV')} in a clone of the hub, which compares and keeps its values`,
          isBlocking: isRunning,
        }
  const sets = services.map(
    ({ service, env }): VariableSet => ({
      where: service.unit,
      get: (variable, { isFile }) =>
        env.has(variable) && isFile !== true ? sensitive(env.get(variable) ?? '') : undefined,
    }),
  )
  // A new host of a connected Airflow shares its database, whose old rows Vault has long hidden.
  const isNew = !isRunning && (options.isServed || services.length === 0)
  const asked =
    isNew || workloads.length === 0
      ? { values: [], gaps: isNew ? [] : [unseen] }
      : await askForValues(workloads, question, { ...options, isRunning })
  return withVariables(asked, sets, question)
}

/** Has Plenum ask as the clone's user. Returns undefined for an Airflow that is already connected. */
export async function todayInClone(
  { account, folder }: { readonly account: Account; readonly folder: string },
  question: Question,
  { observer, signal }: OperationOptions,
): Promise<Today | undefined> {
  const launch = { properties: [`User=${account.name}`] }
  const args = launchArguments(launch, `--chdir=${folder}`, 'plenum', 'adopt', '--answer-join')
  const input = questionText(question).reveal()
  const limits = { timeoutMs: CLONE_MS, maxBytes: MAX_ANSWER, signal }
  const { stdout, failure } = await withStep(observer, 'ask Airflow', () =>
    run('systemd-run', args, { env: { PATH: SYSTEM_PATH }, input, stderr: 'pipe', ...limits }),
  )
  const answer = failure === undefined ? parseAnswer(stdout) : undefined
  if (answer !== undefined) return answer.today
  const message = `the clone, because Plenum ${failure ?? 'gave no answer'} as user ${account.name}`
  const hint = `to see why, run ${plenum('adopt --dry-run', 'ENV')} as that user in ${folder}`
  return { values: [], gaps: [{ message, hint, isBlocking: true }] }
}
