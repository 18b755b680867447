/**
 * Decides how a CronJob gets the hub's files, how it logs in, and where it writes.
 *
 * Without `--namespace`, the job mounts the hub's folder from a volume claim and logs in with the credentials in that
 * folder.
 *
 * With `--namespace`, a Vault role can be bound to the job's service account. The job then reads the hub's files from a
 * ConfigMap where possible.
 */
import { posix, relative, resolve, sep } from 'node:path'
import { POD_FILES, shellQuote } from '../../airflow/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import type { PlatformLogin } from '../../hub/index.ts'
import { jobPlatform, loginOfAccount, NAMESPACE_NAME, runsAirflowIn } from '../../hub/access/job-account.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import type { PreviewOptions } from '../runtime/preview.ts'
import { cronJobFiles } from './cron-job.ts'
import { copyHub } from './hub-copy.ts'
import { requireTimerLogin, type TimerLogin } from './login.ts'
import { HUB_CLAIM, HUB_FOLDER, loginSecret } from './pod.ts'
import type { Timer } from './timer.ts'

/** What a scheduled command needs in its pod besides plenum.yaml. */
export interface PodNeeds {
  /**
   * Why the job must mount the hub's folder, phrased to follow the word "because". Undefined if the job can use a
   * ConfigMap copy.
   */
  readonly folder?: string | undefined
  /** The folder that the job writes to, as passed on the command line. Default: none. */
  readonly output?: string | undefined
  /** The files passed with `--recipient`. Default: none. */
  readonly recipients?: readonly string[] | undefined
}

export interface KubernetesJob extends Timer, PreviewOptions {
  readonly image?: string | undefined
  readonly namespace?: string | undefined
  readonly login?: TimerLogin | undefined
  readonly pod?: PodNeeds | undefined
}

export interface PlannedFiles {
  /** The file contents, keyed by file name. */
  readonly texts: Readonly<Record<string, string>>
  /** A warning about credentials that the job still needs. */
  readonly warning: string | undefined
  readonly notes: readonly string[]
}

/**
 * Validates the options, sets up the job's login, and returns the CronJob's manifests.
 * @throws {CommandError | VaultError}
 */
export async function planCronJob(hub: OpenHub, job: KubernetesJob, observer: Observer): Promise<PlannedFiles> {
  if (hub.target.kind === 'service')
    throw usageError(
      'pods cannot reach the OpenBao service',
      'use -e to select an environment that has a Vault address',
    )
  const { name, image, namespace, login, pod = {} } = job
  if (!image)
    throw usageError(
      'a CronJob requires --image',
      "build an image from Plenum's Dockerfile (see docs/reference/kubernetes.md#the-container-image)",
    )
  const output = pod.output === undefined ? undefined : ownVolumeAt(pod.output)
  const account = accountOf(hub, job, observer)
  // Drop `--trust`: it writes to the configuration folder, which is read-only in the pod.
  const args = job.args.filter((word) => word !== '--trust')
  const copied =
    namespace === undefined
      ? undefined
      : (reasonForHubClaim(hub, pod, output, account) ?? (await copyHub(hub, args, pod.recipients ?? [])))
  const copy = typeof copied === 'object' ? copied : undefined
  const wouldIssue = (await login?.setUp?.(account, job.preview)) === true
  const own =
    account === undefined && login !== undefined ? hub.run.credentials(hub.environment, login.role) : undefined
  const held =
    copy !== undefined && own !== undefined && (wouldIssue || readCredentials(own) !== undefined) ? own : undefined
  const credentials = held && relative(hub.hub.folder, held.folder).replaceAll(sep, '/')
  const env = copy?.env ?? {}
  const missing = Object.entries(job.env).flatMap(([key, value]) =>
    /^(?:AWS_|VAULT_)/.test(key) && !(key in env) && !repeatsTarget(hub, key, value) ? key : [],
  )
  if (missing.length > 0)
    warn(
      observer,
      `the job does not inherit ${missing.join(', ')} from this shell`,
      `set any variables that the job needs in the Secret ${name}`,
    )
  const notes = [
    copy === undefined
      ? `the job mounts the hub's folder from the volume claim ${HUB_CLAIM}${typeof copied === 'string' ? `, because ${copied}` : ''}`
      : 'the job uses a copy of plenum.yaml: after changing the file, run this command again and apply the manifests',
    ...(output === undefined
      ? []
      : [
          `the output folder ${output} is on the new volume claim ${name}${copy ? '' : ", which must be writable by the image's user"}`,
        ]),
    ...(account === undefined ? [] : [`the job logs in at auth/${account.mount} with the service account ${name}`]),
    ...(held === undefined
      ? []
      : [
          `store the job's Vault credentials in a Secret now, and again whenever they are renewed:\n  kubectl -n ${namespace} create secret generic ${loginSecret(name)} ${[held.roleId, held.secretId].map((file) => `--from-file ${shellQuote(shown(file))}`).join(' ')} --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -`,
        ]),
    `if the job needs secret environment variables, put them in the Secret ${name}`,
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
    warning: account === undefined && !wouldIssue ? requireTimerLogin(hub, 'kubernetes', name, login) : undefined,
    notes,
  }
}

/** Returns whether an environment variable has the same value as the corresponding setting in plenum.yaml. */
export function repeatsTarget({ target }: OpenHub, variable: string, value: string): boolean {
  if (target.kind !== 'remote') return false
  if (variable === 'VAULT_ADDR') return [target.address, ...target.otherAddresses].includes(value.replace(/\/+$/, ''))
  if (variable === 'VAULT_CACERT') return resolve(value) === target.caCert
  return variable === 'VAULT_NAMESPACE' && value === target.namespace
}

/**
 * Folders used by the image or by the pod's other volumes. Mounting a volume at one of these paths would hide the
 * folder's contents.
 */
const RESERVED_MOUNT_PATHS = [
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

/**
 * Returns the mount path for the job's output volume. Returns undefined if the output folder is inside the hub's
 * folder.
 * @throws {CommandError}
 */
export function ownVolumeAt(given: string): string | undefined {
  const path = posix.resolve(HUB_FOLDER, given)
  const isWithin = (folder: string, one: string): boolean => `${one}/`.startsWith(posix.join(folder, '/'))
  if (isWithin(HUB_FOLDER, path)) return undefined
  if (
    path === '/tmp' ||
    path.includes(':') ||
    RESERVED_MOUNT_PATHS.some((one) => isWithin(one, path) || isWithin(path, one))
  )
    throw usageError(`cannot mount the pod's volume at ${path}`, 'choose another folder, such as /var/backups/plenum')
  return path
}

function reasonForHubClaim(
  { target }: OpenHub,
  pod: PodNeeds,
  output: string | undefined,
  account: PlatformLogin | undefined,
): string | undefined {
  if (pod.output !== undefined && output === undefined)
    return `the output folder ${pod.output} is inside the hub's folder`
  const auth = target.kind === 'remote' && account === undefined ? target.auth : { kind: 'ambient' as const }
  const references = auth.kind === 'token' ? [auth.token] : auth.kind === 'approle' ? [auth.roleId, auth.secretId] : []
  return (
    pod.folder ??
    (references.some(({ kind }) => kind === 'file')
      ? '`auth` in plenum.yaml reads a credential from a file'
      : undefined)
  )
}

/**
 * Returns the settings for logging in to Vault with the job's service account, or undefined if the job logs in another
 * way.
 * @throws {CommandError}
 */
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
        'without a Kubernetes namespace, the job cannot log in with a service account and needs stored Vault credentials',
        'pass --namespace so that the job logs in with its own service account',
      )
    return undefined
  }
  if (!NAMESPACE_NAME.test(namespace))
    throw usageError('invalid --namespace: expected a name with only lower-case letters, digits and hyphens')
  if (runsAirflowIn(target, namespace))
    throw usageError(
      `Airflow also runs in namespace ${namespace}, and anyone who can create pods there could use the job's access to Vault`,
      "use a separate namespace for the job: by default, the chart's workers and triggerer can create pods in Airflow's namespace",
    )
  return platform && loginOfAccount(platform, { namespace, name })
}
