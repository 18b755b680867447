/** Writes the files of a timer or a service into `schedule/` of the hub. Installing them needs root, and is left to the user. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { type KubernetesJob, planCronJob, type PlannedFiles } from './kubernetes.ts'
import { requireTimerLogin, type TimerLogin } from './login.ts'
import type { Scheduler } from './periods.ts'
import { type Service, serviceUnit } from './service.ts'
import { type Invocation, isSchedulable, timerFiles, variablesFile } from './timer.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import type { Observer } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

export interface WrittenSchedule {
  readonly name: string
  readonly files: readonly string[]
  /** Copies of the files that were there with another text. */
  readonly kept: readonly string[]
  /** What the timer still needs in order to log in. */
  readonly warning?: string | undefined
}

/** Variables that say where things are. The timer gets them, so that it finds what this command found. */
const PLACES = [
  'XDG_CONFIG_HOME',
  'XDG_DATA_HOME',
  'PLENUM_OPENBAO',
  'PLENUM_VAULT',
  'VAULT_ADDR',
  'VAULT_CACERT',
  'VAULT_NAMESPACE',
  'AWS_REGION',
  'AWS_DEFAULT_REGION',
  'AWS_ENDPOINT_URL',
  'AWS_ENDPOINT_URL_S3',
]

const SERVICE_PLACES = [
  ...PLACES,
  'HOME',
  'PLENUM_CREDENTIALS',
  'AIRFLOW_HOME',
  'AIRFLOW_CONFIG',
  'VAULT_CAPATH',
  'VAULT_CLIENT_CERT',
  'VAULT_CLIENT_KEY',
  'VAULT_TLS_SERVER_NAME',
  'NODE_EXTRA_CA_CERTS',
]

/** Kubernetes refuses a CronJob with a longer name. */
const MAX_NAME_LENGTH = 52

/** @throws {CommandError | VaultError} */
export async function scheduleJob(
  hub: OpenHub,
  scheduler: Scheduler,
  job: Omit<KubernetesJob, 'folder' | 'user' | 'env'>,
  observer: Observer,
): Promise<WrittenSchedule & Pick<PlannedFiles, 'notes'>> {
  const name = jobName(hub, job.name)
  const env = pick(hub.env.all(), PLACES)
  const timer = { ...job, name, env, folder: process.cwd(), user: userInfo().username }
  requireSchedulable(timer)
  const { texts, ...rest } =
    scheduler === 'kubernetes' ? await planCronJob(hub, timer, observer) : await planTimer(hub, scheduler, timer)
  return { name, ...writeFiles(dirname(hub.hub.file), texts), ...rest }
}

async function planTimer(hub: OpenHub, scheduler: 'systemd' | 'cron', timer: KubernetesJob): Promise<PlannedFiles> {
  const { name, login, variables = [] } = timer
  if (timer.namespace !== undefined) throw wrongCall('--namespace needs --schedule kubernetes')
  await login?.setUp?.(undefined)
  return {
    texts: timerFiles(scheduler, timer),
    warning: requireTimerLogin(hub, scheduler, name, login),
    notes:
      variables.length > 0 ? [] : [`the timer takes secret variables, if it needs any, from ${variablesFile(name)}`],
  }
}

export interface ServiceJob
  extends Pick<Service, 'name' | 'summary' | 'writable' | 'reads' | 'runtimeFolder' | 'port'> {
  readonly login?: TimerLogin
  /** Names of secret variables that it needs. Their values are left to the user. */
  readonly variables?: readonly string[]
}

/** Without a hub, the unit is written below the current folder, and has no login to check. @throws {CommandError} */
export function scheduleService(
  hub: OpenHub | undefined,
  { login, variables = [], ...job }: ServiceJob & Pick<Service, 'program' | 'args'>,
  processEnv: NodeJS.ProcessEnv,
): WrittenSchedule {
  const name = timerName(['plenum', job.name, ...(hub === undefined ? [] : [hub.hub.name, hub.environment])].join('-'))
  const { username: user, uid } = userInfo()
  // Any argument may be a path.
  const named = job.args.map((word) => resolve(word.replace(/^--[\w-]+=/, '')))
  const service = {
    ...job,
    name,
    user,
    isRoot: uid === 0,
    folder: process.cwd(),
    env: pick(processEnv, SERVICE_PLACES),
    reads: [...job.reads, ...named],
    needsVariables: variables.length > 0,
  }
  requireSchedulable({ ...service, args: [...job.args, job.summary, ...job.writable] })
  const warning = hub && requireTimerLogin(hub, 'systemd', name, login, 'service')
  const parent = hub === undefined ? service.folder : dirname(hub.hub.file)
  return { name, ...writeFiles(parent, { [`${name}.service`]: serviceUnit(service) }), warning }
}

function pick(env: NodeJS.ProcessEnv, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.flatMap((key) => (env[key] ? [[key, env[key]]] : [])))
}

function requireSchedulable(invocation: Invocation): void {
  if (!isSchedulable(invocation))
    throw wrongCall(
      'a path or an argument has a backslash or a line break',
      'a timer or service cannot pass that on: choose another name',
    )
}

function writeFiles(parent: string, texts: Readonly<Record<string, string>>): Pick<WrittenSchedule, 'files' | 'kept'> {
  const folder = join(parent, 'schedule')
  mkdirSync(folder, { recursive: true })
  const kept: string[] = []
  const files = Object.entries(texts).map(([base, text]) => {
    const file = join(folder, base)
    const before = existsSync(file) ? readStoredFile(file, MAX_RECORD_SIZE).toString() : text
    if (before !== text) {
      writePublicFile(`${file}.before`, before)
      kept.push(`${file}.before`)
    }
    writePublicFile(file, text)
    return file
  })
  return { files, kept }
}

export function jobName({ hub, environment }: OpenHub, command: string): string {
  return timerName(`plenum-${command}-${hub.name}-${environment}`)
}

/** A name that has to be changed ends with a digest, so that two hubs never share a timer. */
function timerName(wanted: string): string {
  const name = wanted.toLowerCase().replaceAll(/[^a-z\d]+/g, '-')
  if (name === wanted && name.length <= MAX_NAME_LENGTH) return name
  return `${name.slice(0, MAX_NAME_LENGTH - 7)}-${createHash('sha256').update(wanted).digest('hex').slice(0, 6)}`
}
