/**
 * The record in which the maintenance service keeps its heartbeat and the result of each job, and what that record says
 * about the service. Pure.
 */
import { fieldsIn } from '../../base/json/record.ts'
import { spanText } from '../../base/text/span.ts'
import { catalogFolder } from './catalog-format.ts'
import { WHOLE_HUB } from './entry-index.ts'
import { section, type StatusFinding, type StatusSection } from './status-format.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const JOBS = ['backup', 'revocations', 'rotate', 'renew', 'webhook'] as const
export type JobName = (typeof JOBS)[number]

export interface JobResult {
  /** When the last run ended, in Unix ms. */
  readonly at: number
  /** The number of failed runs since the last success. */
  readonly failures: number
  readonly error?: string | undefined
}

export interface Heartbeat {
  /** Identifies the process that runs the jobs. */
  readonly instance: string
  /** The host's name, or NAMESPACE/DEPLOYMENT. */
  readonly host: string
  readonly at: number
  readonly intervalMs: number
  readonly isStopped: boolean
  /** The digest of the service's pinned settings. */
  readonly declarations: string
  /** Null while there is no current result. */
  readonly jobs: Readonly<Partial<Record<JobName, JobResult | null>>>
  /** The current Backup and Airflow sections for the web UI, in the format of the published status. */
  readonly status?: string | undefined
}

/** A service counts as dead after this many intervals without a heartbeat. */
export const MISSED_BEATS = 4
const MAX_CLOCK_SKEW_MS = 300_000

const invite = (host: string, environment?: string): string =>
  `run ${plenum(`monitor invite --host ${/^[\w.-]+$/.test(host) ? host : 'HOST'}`, environment)}, and pass the invitation to \`plenum monitor join\` there`

/** Starts the digest of a service that runs in Kubernetes. The web UI has no other way to tell. */
export const KUBERNETES_DIGEST = 'kubernetes:'
/** Marks a digest of the pinned settings. */
export const PINNED_DIGEST = 'pinned:'
export const redeployHint = (environment?: string): string =>
  `run ${plenum('monitor manifests', environment)}, then apply the folder that it writes`

const isInPod = (digest: string | undefined): boolean => digest?.startsWith(KUBERNETES_DIGEST) === true
const update = (host: string, wanted: string | undefined, environment?: string): string =>
  isInPod(wanted)
    ? redeployHint(environment)
    : `run ${plenum('apply', environment)} as the operator, and confirm the service's settings. If it offers none, ${invite(host, environment)}`

const firstPod = (environment?: string): string =>
  `${redeployHint(environment)}; if you have, see whether its pod has started with \`kubectl get pods -A -l app.kubernetes.io/name=plenum\``
export const UNSEEN: string =
  "Airflow's logins and lookups are not monitored: the pod has neither Airflow's token nor an audit log"
const unseen = (environment?: string): StatusFinding => ({
  state: 'note',
  message: UNSEEN,
  hint: `run ${plenum('verify', environment)} to check them`,
})

export function heartbeatPath(hub: string): string {
  return `${catalogFolder(hub)}/${WHOLE_HUB}/maintenance`
}

/** Returns undefined if the record is damaged or has another version. */
export function parseHeartbeat(stored: unknown): Heartbeat | undefined {
  const { version, instance, host, at, intervalMs, isStopped, declarations, jobs, status } = fieldsIn(stored)
  if (version !== 1 || typeof instance !== 'string' || typeof host !== 'string') return undefined
  if (typeof at !== 'number' || typeof intervalMs !== 'number' || typeof declarations !== 'string') return undefined
  const known = Object.entries(fieldsIn(jobs)).filter(([name]) => JOBS.some((job) => job === name))
  if (typeof isStopped !== 'boolean' || !known.every(([, result]) => result === null || isResult(result)))
    return undefined
  return {
    instance,
    host,
    at,
    intervalMs,
    isStopped,
    declarations,
    jobs: Object.fromEntries(known),
    status: typeof status === 'string' ? status : undefined,
  }
}

function isResult(value: unknown): value is JobResult {
  const { at, failures, error } = fieldsIn(value)
  return typeof at === 'number' && typeof failures === 'number' && ['string', 'undefined'].includes(typeof error)
}

/** The digests that the service's plenum.yaml must match. */
export interface ExpectedDeclarations {
  readonly applied: string | undefined
  /** When the operator last sent the service its settings, in Unix ms. */
  readonly sentAt?: number | undefined
  readonly checkout?: string | undefined
  /** For the suggested commands. Default: the selected one. */
  readonly environment?: string
}

export function maintenanceSection(
  beat: Heartbeat | undefined,
  expected: ExpectedDeclarations,
  now: number,
): StatusSection {
  const { environment } = expected
  if (beat === undefined) {
    const hint = isInPod(expected.checkout ?? expected.applied) ? firstPod(environment) : invite('HOST', environment)
    return section('maintenance', null, [problem('no maintenance service has reported to Vault', hint)])
  }
  const jobs = JOBS.filter((job) => beat.jobs[job] !== undefined)
  const findings = [
    ...silenceOf(beat, now, environment),
    ...outdatedOf(beat, expected),
    ...jobs.flatMap((job) => findingsOfJob(job, beat, now)),
    ...(isInPod(beat.declarations) ? [unseen(environment)] : []),
  ]
  return section('maintenance', `running on ${beat.host}: ${['monitor', ...jobs].join(', ')}`, findings)
}

const problem = (message: string, hint: string): StatusFinding => ({ state: 'problem', message, hint })
const ago = (at: number, now: number): string => `${spanText((now - at) / 1000)} ago`

export function journalOn(host: string): string {
  const [, namespace, name] = /^([a-z\d-]+)\/([a-z\d-]+)$/.exec(host) ?? []
  return name === undefined
    ? `on ${host}, run \`journalctl -u 'plenum-maintenance-*'\``
    : `run \`kubectl -n ${namespace} logs deployment/${name}\``
}

function startOn(host: string, environment?: string): string {
  return host.includes('/')
    ? `check that its pod is running, and ${journalOn(host)}`
    : `on ${host}, run \`systemctl start --all 'plenum-maintenance-*'\`; a new machine needs ${plenum(`monitor invite --host ${host}`, environment)}`
}

function silenceOf({ host, at, intervalMs, isStopped }: Heartbeat, now: number, environment?: string): StatusFinding[] {
  if (isStopped)
    return [problem(`the service on ${host} stopped ${ago(at, now)}, so no job runs`, startOn(host, environment))]
  if (now - at > MISSED_BEATS * intervalMs)
    return [problem(`the last heartbeat came from ${host} ${ago(at, now)}, so no job runs`, startOn(host, environment))]
  if (at - now > MAX_CLOCK_SKEW_MS)
    return [problem(`the heartbeat from ${host} is dated in the future`, 'compare the clocks of both machines')]
  return []
}

function outdatedOf(
  { host, declarations, at, isStopped }: Heartbeat,
  { applied, sentAt = 0, checkout, environment }: ExpectedDeclarations,
): StatusFinding[] {
  if (sentAt > at && !isStopped)
    return [{ state: 'not-checked', message: `the service on ${host} is taking its new settings`, hint: null }]
  if (applied !== undefined && applied !== declarations)
    return [
      problem(
        `the service on ${host} has an outdated plenum.yaml: a rule, key or setting has changed`,
        update(host, applied, environment),
      ),
    ]
  if (declarations !== (checkout ?? declarations))
    return [
      problem(
        `the plenum.yaml on ${host} differs from this checkout's`,
        `update this checkout, or ${isInPod(checkout) ? 'apply it and then ' : ''}${update(host, checkout, environment)}`,
      ),
    ]
  return []
}

function findingsOfJob(job: JobName, { host, jobs }: Heartbeat, now: number): StatusFinding[] {
  const result = jobs[job]
  if (!result) return [{ state: 'not-checked', message: `the ${job} job has not finished`, hint: null }]
  if (result.failures === 0) return []
  const times = result.failures === 1 ? '' : ` ${result.failures} times, last`
  return [problem(`${job} failed${times} ${ago(result.at, now)}: ${result.error}`, journalOn(host))]
}
