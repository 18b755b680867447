/**
 * Writes the files for a timer or service to the hub's `schedule/` folder. The user installs them, because that
 * requires root.
 */
import { existsSync, mkdirSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { type KubernetesJob, planCronJob, type PlannedFiles } from './kubernetes.ts'
import { requireTimerLogin, type TimerLogin } from './login.ts'
import type { Scheduler } from './periods.ts'
import { timerName } from '../systemd/unit-name.ts'
import { withStableProgram } from './program.ts'
import { type Service, serviceUnit } from './service.ts'
import { type Invocation, isSchedulable, timerFiles, variablesFile } from './timer.ts'
import { usageError } from '../../base/findings/failure.ts'
import type { Observer } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import type { Preview, PreviewOptions } from '../runtime/preview.ts'
import { makePrivateFolder } from '../../base/system/private-files.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../base/text/index.ts'
import { dockerOf } from '../runtime/service/docker.ts'
import { proxyOf } from '../../vault/proxy.ts'

export interface WrittenSchedule {
  readonly name: string
  readonly files: readonly string[]
  /** Plenum saves a copy of each existing file that it changes. These are the paths of the copies. */
  readonly kept: readonly string[]
  /** A warning about credentials that the timer still needs. */
  readonly warning?: string | undefined
}

/**
 * Environment variables that specify paths and addresses. They are passed to the timer, so that the timer uses the same
 * paths and addresses as this command.
 */
const INHERITED_VARIABLES = [
  'XDG_CONFIG_HOME',
  'XDG_DATA_HOME',
  'PLENUM_OPENBAO',
  'PLENUM_VAULT',
  'VAULT_ADDR',
  'VAULT_CACERT',
  'VAULT_CONFIG_PATH',
  'VAULT_NAMESPACE',
  'AWS_REGION',
  'AWS_DEFAULT_REGION',
  'AWS_ENDPOINT_URL',
  'AWS_ENDPOINT_URL_S3',
]

const INHERITED_SERVICE_VARIABLES = [
  ...INHERITED_VARIABLES,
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

/** @throws {CommandError | VaultError} */
export async function scheduleJob(
  hub: OpenHub,
  scheduler: Scheduler,
  job: Omit<KubernetesJob, 'folder' | 'user' | 'env'>,
  observer: Observer,
): Promise<WrittenSchedule & Pick<PlannedFiles, 'notes'>> {
  const name = jobName(hub, job.name)
  const env = { ...pick(hub.env.all(), INHERITED_VARIABLES), ...dockerVariables(hub), ...proxyVariable(hub.env.all()) }
  const given = { ...job, name, env, folder: process.cwd(), user: userInfo().username }
  const timer = scheduler === 'kubernetes' ? given : withStableProgram(given, hub.env.all())
  requireSchedulable(timer)
  const { texts, ...rest } =
    scheduler === 'kubernetes' ? await planCronJob(hub, timer, observer) : await planTimer(hub, scheduler, timer)
  return { name, ...writeFiles(dirname(hub.hub.file), texts, job.preview), ...rest }
}

async function planTimer(hub: OpenHub, scheduler: 'systemd' | 'cron', timer: KubernetesJob): Promise<PlannedFiles> {
  const { name, login, variables = [] } = timer
  if (timer.namespace !== undefined) throw usageError('--namespace requires --schedule kubernetes')
  const wouldIssue = (await login?.setUp?.(undefined, timer.preview)) === true
  return {
    texts: timerFiles(scheduler, timer),
    warning: withProxyWarning(
      wouldIssue ? undefined : requireTimerLogin(hub, scheduler, name, login),
      name,
      hub.env.all(),
    ),
    notes:
      variables.length > 0
        ? []
        : [`if the timer needs secret environment variables, put them in ${variablesFile(name)}`],
  }
}

export interface ServiceJob
  extends Pick<Service, 'name' | 'summary' | 'writable' | 'reads' | 'runtimeFolder' | 'port'> {
  readonly login?: TimerLogin
  /** Private folders to create in advance, because systemd's sandbox requires them to exist. */
  readonly newFolders?: readonly string[]
}

/**
 * Writes a systemd service unit. Outside a hub, the unit is written under the current folder, and the check for Vault
 * credentials is skipped.
 * @throws {CommandError}
 */
export function scheduleService(
  hub: OpenHub | undefined,
  {
    login,
    newFolders = [],
    preview,
    ...job
  }: ServiceJob & PreviewOptions & Pick<Service, 'program' | 'launcher' | 'args'>,
  processEnv: NodeJS.ProcessEnv,
): WrittenSchedule {
  const name = timerName(['plenum', job.name, ...(hub === undefined ? [] : [hub.hub.name, hub.environment])].join('-'))
  const { username: user, uid } = userInfo()
  // Treat every argument as a possible path that the service reads.
  const named = job.args.map((word) => resolve(word.replace(/^--[\w-]+=/, '')))
  const given = {
    ...job,
    name,
    user,
    isRoot: uid === 0,
    folder: process.cwd(),
    env: { ...pick(processEnv, INHERITED_SERVICE_VARIABLES), ...dockerVariables(hub), ...proxyVariable(processEnv) },
    reads: [...job.reads, ...named, ...job.program],
  }
  const service = withStableProgram(given, processEnv)
  requireSchedulable({ ...service, args: [...job.args, job.summary, ...job.writable] })
  const warning = withProxyWarning(hub && requireTimerLogin(hub, 'systemd', name, login, 'service'), name, processEnv)
  const parent = hub === undefined ? service.folder : dirname(hub.hub.file)
  for (const path of newFolders)
    if (preview === undefined) makePrivateFolder(path)
    else preview(`create the folder ${shown(path)}`)
  return { name, ...writeFiles(parent, { [`${name}.service`]: serviceUnit(service) }, preview), warning }
}

/** A job finds the OpenBao service through Docker, which may not be on the scheduler's PATH. */
function dockerVariables(hub: OpenHub | undefined): Record<string, string> {
  if (hub?.target.kind !== 'service') return {}
  const folders = new Set([dirname(dockerOf(hub).program), '/usr/local/bin', '/usr/bin', '/bin'])
  return { ...pick(hub.env.all(), ['DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG']), PATH: [...folders].join(':') }
}

/** Anyone can read a unit, so it gets the proxy's URL only if that has no credentials. */
function proxyVariable(env: NodeJS.ProcessEnv): Record<string, string> {
  const url = proxyOf(env)?.reveal()
  return url === undefined || url.includes('@') ? {} : { VAULT_PROXY_ADDR: url }
}

function withProxyWarning(warning: string | undefined, name: string, env: NodeJS.ProcessEnv): string | undefined {
  if (proxyOf(env)?.reveal().includes('@') !== true) return warning
  const text = `the proxy's URL has credentials, so it was not copied: put VAULT_PROXY_ADDR in ${variablesFile(name)}`
  return warning === undefined ? text : `${warning}; ${text}`
}

function pick(env: NodeJS.ProcessEnv, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.flatMap((key) => (env[key] ? [[key, env[key]]] : [])))
}

function requireSchedulable(invocation: Invocation): void {
  if (!isSchedulable(invocation))
    throw usageError(
      'a path or argument contains a backslash or a line break',
      'a timer or service cannot use these characters: choose another name',
    )
}

function writeFiles(
  parent: string,
  texts: Readonly<Record<string, string>>,
  preview: Preview | undefined,
): Pick<WrittenSchedule, 'files' | 'kept'> {
  const folder = join(parent, 'schedule')
  if (preview === undefined) mkdirSync(folder, { recursive: true })
  const kept: string[] = []
  const files = Object.entries(texts).map(([base, text]) => {
    const file = join(folder, base)
    const before = readStoredText(file, MAX_RECORD_SIZE) ?? text
    if (preview !== undefined) {
      if (before !== text) preview(`overwrite ${shown(file)} and keep the old version as ${shown(file)}.before`)
      else if (!existsSync(file)) preview(`write ${shown(file)}`)
      return file
    }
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
