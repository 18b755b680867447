/**
 * Decides how a CronJob gets the hub's files, how it logs in, and where it writes.
 *
 * Without a namespace it has the hub's whole folder from a claim, and logs in with what is there. With one, a role can be
 * bound to its service account, and it gets a ConfigMap unless it needs the folder itself.
 */
import { posix, relative, resolve, sep } from 'node:path'
import { POD_FILES, shellQuote } from '../../airflow/index.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { admitsAccount, type PlatformLogin, serviceAccountsOf } from '../../hub/index.ts'
import { jobPlatform, loginOfAccount, podLogins } from '../../hub/job-account.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { cronJobFiles, HUB_CLAIM, HUB_FOLDER, loginSecret } from './cron-job.ts'
import { copyHub } from './hub-copy.ts'
import { requireTimerLogin, type TimerLogin } from './login.ts'
import type { Timer } from './timer.ts'

/** What a command's pod needs besides plenum.yaml. */
export interface PodNeeds {
  /** Why it needs the hub's folder itself, as a clause: `the job renews the credentials in it`. Default: it does not. */
  readonly folder?: string | undefined
  /** The folder that it writes to, as on its command line. Default: none. */
  readonly output?: string | undefined
  /** The files that `--recipient` names. Default: none. */
  readonly recipients?: readonly string[] | undefined
}

export interface KubernetesJob extends Timer {
  readonly image?: string | undefined
  readonly namespace?: string | undefined
  readonly login?: TimerLogin | undefined
  readonly pod?: PodNeeds | undefined
}

export interface PlannedFiles {
  /** By their file names. */
  readonly texts: Readonly<Record<string, string>>
  /** What the job still needs in order to log in. */
  readonly warning: string | undefined
  readonly notes: readonly string[]
}

/** Sets the job's login up, once nothing is wrong with the command line. @throws {CommandError | VaultError} */
export async function planCronJob(hub: OpenHub, job: KubernetesJob, observer: Observer): Promise<PlannedFiles> {
  const { name, image, namespace, login, pod = {} } = job
  if (!image) throw wrongCall('a CronJob needs --image', "build one from Plenum's Dockerfile (see docs/image.md)")
  const output = pod.output === undefined ? undefined : ownVolumeAt(pod.output)
  const account = accountOf(hub, job, observer)
  // `--trust` writes to the configuration folder, which is read-only in the pod.
  const args = job.args.filter((word) => word !== '--trust')
  const copied =
    namespace === undefined
      ? undefined
      : (needOfFolder(hub, pod, output, account) ?? (await copyHub(hub, args, pod.recipients ?? [])))
  const copy = typeof copied === 'object' ? copied : undefined
  await login?.setUp?.(account)
  const own =
    account === undefined && login !== undefined ? hub.run.credentials(hub.environment, login.role) : undefined
  const held = copy !== undefined && own !== undefined && readCredentials(own) !== undefined ? own : undefined
  const credentials = held && relative(hub.hub.folder, held.folder).replaceAll(sep, '/')
  const env = copy?.env ?? {}
  const missing = Object.entries(job.env).flatMap(([key, value]) =>
    /^(?:AWS_|VAULT_)/.test(key) && !(key in env) && !repeatsTarget(hub, key, value) ? key : [],
  )
  if (missing.length > 0)
    warn(
      observer,
      `the job does not get ${missing.join(', ')} from this shell`,
      `set what it needs in the Secret ${name}`,
    )
  const notes = [
    copy === undefined
      ? `the job takes the hub's folder from the claim ${HUB_CLAIM}${typeof copied === 'string' ? `, because ${copied}` : ''}`
      : 'the job has a copy of plenum.yaml: after a change, run this command and apply its files again',
    ...(output === undefined
      ? []
      : [`${output} is on the new claim ${name}${copy ? '' : ", which the image's user has to be able to write to"}`]),
    ...(account === undefined ? [] : [`it logs in with the service account ${name}, at auth/${account.mount}`]),
    ...(held === undefined
      ? []
      : [
          `create its login, and again after each renewal:\n  kubectl -n ${namespace} create secret generic ${loginSecret(name)} ${[held.roleId, held.secretId].map((file) => `--from-file ${shellQuote(shown(file))}`).join(' ')} --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -`,
        ]),
    `it takes secret variables, if it needs any, from the Secret ${name}`,
  ]
  return {
    texts: cronJobFiles({
      ...job,
      image,
      args: copy?.args ?? args,
      env,
      hub: copy && { ...copy, credentials },
      account,
      output,
    }),
    warning: account === undefined ? requireTimerLogin(hub, 'kubernetes', name, login) : undefined,
    notes,
  }
}

/** Whether a variable of this shell only says what plenum.yaml says too. */
function repeatsTarget({ target }: OpenHub, variable: string, value: string): boolean {
  if (target.kind === 'embedded') return false
  if (variable === 'VAULT_ADDR') return [target.address, ...target.otherAddresses].includes(value.replace(/\/+$/, ''))
  if (variable === 'VAULT_CACERT') return resolve(value) === target.caCert
  return variable === 'VAULT_NAMESPACE' && value === target.namespace
}

/** The image's own folders, and the pod's other volumes. A volume there would hide them. */
const TAKEN = [
  '/bin',
  '/dev',
  '/etc',
  '/lib',
  '/lib64',
  '/opt/plenum',
  '/proc',
  '/sys',
  '/usr',
  '/run/plenum',
  POD_FILES.folder,
]

/** Undefined for a folder on the hub's claim. @throws {CommandError} */
function ownVolumeAt(given: string): string | undefined {
  const path = posix.resolve(HUB_FOLDER, given)
  const isWithin = (folder: string, one: string): boolean => `${one}/`.startsWith(posix.join(folder, '/'))
  if (isWithin(HUB_FOLDER, path)) return undefined
  if (path === '/tmp' || path.includes(':') || TAKEN.some((one) => isWithin(one, path) || isWithin(path, one)))
    throw wrongCall(`a CronJob cannot have a volume at ${path}`, 'choose another folder, such as /var/backups/plenum')
  return path
}

function needOfFolder(
  { target }: OpenHub,
  pod: PodNeeds,
  output: string | undefined,
  account: PlatformLogin | undefined,
): string | undefined {
  if (pod.output !== undefined && output === undefined) return `${pod.output} is in that folder`
  const auth = target.kind === 'remote' && account === undefined ? target.auth : { kind: 'ambient' as const }
  const references = auth.kind === 'token' ? [auth.token] : auth.kind === 'approle' ? [auth.roleId, auth.secretId] : []
  return pod.folder ?? (references.some(({ kind }) => kind === 'file') ? '`auth` refers to a file' : undefined)
}

/** Undefined if the job does not log in with a service account. @throws {CommandError} */
function accountOf(
  { target }: OpenHub,
  { name, namespace, login }: KubernetesJob,
  observer: Observer,
): PlatformLogin | undefined {
  const platform = jobPlatform(target, login?.role)
  if (namespace === undefined) {
    if (platform !== undefined)
      warn(
        observer,
        'the job needs a stored credential',
        'add --namespace, and it logs in with its own service account',
      )
    return undefined
  }
  if (!/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/.test(namespace))
    throw wrongCall('--namespace takes a name of lower-case letters, digits and hyphens')
  const isAirflows = (one: PlatformLogin): boolean =>
    serviceAccountsOf(one).some((other) => admitsAccount(one, { namespace, name: other.name }))
  if (podLogins(target).some(isAirflows))
    warn(
      observer,
      `Airflow runs in ${namespace} too, and whoever may create pods there can use the job's access to Vault`,
      "choose a namespace of its own: by default the chart's workers and triggerer may create pods",
    )
  return platform && loginOfAccount(platform, { namespace, name })
}
