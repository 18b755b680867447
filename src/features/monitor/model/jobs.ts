/** Decides which commands the maintenance service runs and when, and which instance of the service runs them. Pure. */
import { durationMs } from '../../../base/text/index.ts'
import { type Heartbeat, type JobName, type JobResult, MISSED_BEATS } from '../../../hub/formats/heartbeat-format.ts'
import type { Hub } from '../../../hub/index.ts'
import type { MaintenanceSettings } from '../../../hub/schema/maintenance-schema.ts'

export interface Job {
  readonly name: JobName
  readonly role: string
  readonly everyMs: number
  readonly args: readonly string[]
}

/** A job runs early once for each value of its trigger. */
export type Triggers = Readonly<Partial<Record<JobName, string | undefined>>>

/** What the service's host provides. */
export interface JobInputs {
  readonly auditLogs: readonly string[]
  /** A file of unseal shares, a file with a seal block, and a cluster's folder with the seal key, for restore tests. */
  readonly shares: string | undefined
  readonly sealFile?: string | undefined
  readonly clusterFolder: string | undefined
  /** Whether the host has the credentials of the `renew` role. */
  readonly canRenew: boolean
}

const HOUR_MS = 3_600_000
const MAX_ERROR_LENGTH = 500

export const msOf = (duration: string): number => durationMs(duration) ?? 0

export function jobsOf(
  { entries }: Pick<Hub, 'entries'>,
  settings: MaintenanceSettings,
  inputs: JobInputs,
  triggers: Triggers,
): Job[] {
  // The `=` form keeps a value that starts with a dash from being read as an option.
  const flag = (name: string, ...values: readonly (string | number | undefined)[]): string[] =>
    values.flatMap((value) => (value === undefined ? [] : `--${name}=${value}`))
  const { backup } = settings
  const jobs: Job[] = []
  if (backup !== undefined)
    jobs.push({
      name: 'backup',
      role: 'backup',
      everyMs: msOf(backup.every),
      args: [
        'backup',
        ...flag('to', backup.to),
        ...flag('recipient', ...backup.recipients),
        ...flag('keep', backup.keep),
        ...flag('prove-every', backup.test_every),
        ...flag('shares', inputs.shares),
        ...flag('seal', inputs.sealFile),
        ...flag('dir', inputs.clusterFolder),
      ],
    })
  if (backup !== undefined && triggers.revocations !== undefined)
    jobs.push({
      name: 'revocations',
      role: 'backup',
      everyMs: 24 * HOUR_MS,
      args: ['backup', '--log-only', ...flag('to', backup.to)],
    })
  if (entries.some(({ rotate }) => rotate !== undefined))
    jobs.push({
      name: 'rotate',
      role: 'rotate',
      everyMs: msOf(settings.rotate_every),
      args: [
        'rotate',
        '--due',
        '--yes',
        ...flag('after', settings.retire_after),
        ...flag('audit-log', ...inputs.auditLogs),
      ],
    })
  if (inputs.canRenew) jobs.push({ name: 'renew', role: 'renew', everyMs: 24 * HOUR_MS, args: ['cluster', 'renew'] })
  return jobs
}

/** A failed job is retried after 2, 8, 32 … intervals, and at least hourly. That is too slow to lock its role. */
export function isDue(everyMs: number, last: JobResult | null | undefined, intervalMs: number, now: number): boolean {
  if (!last || last.at > now) return true
  const retryMs = last.failures === 0 ? Infinity : Math.min(2 * intervalMs * 4 ** (last.failures - 1), HOUR_MS)
  return now - last.at >= Math.min(everyMs, retryMs)
}

export function resultAfter(last: JobResult | null | undefined, error: string | undefined, now: number): JobResult {
  if (error === undefined) return { at: now, failures: 0 }
  return { at: now, failures: (last?.failures ?? 0) + 1, error: error.slice(0, MAX_ERROR_LENGTH) }
}

/** Returns why a command failed: its first error, or else the last thing that it reported. */
export function reasonIn({ stdout, stderr }: { readonly stdout: string; readonly stderr: string }): string | undefined {
  const lastReport = (text: string) =>
    text
      .match(/^\S.*(?:\n +\S.*)*/gm)
      ?.at(-1)
      ?.replaceAll(/\s*\n\s*/g, '; ')
  return /^plenum: (.*)/m.exec(stderr)?.[1] ?? lastReport(stdout) ?? lastReport(stderr)
}

/**
 * Whether this instance may write the heartbeat and run the jobs. `unchangedMs` is how long it has seen the same heartbeat,
 * so the clocks of two hosts are never compared.
 */
export function mayLead(
  stored: Heartbeat | undefined,
  { instance, host, at }: Pick<Heartbeat, 'instance' | 'host' | 'at'>,
  unchangedMs: number,
): boolean {
  if (stored === undefined || stored.isStopped || stored.instance === instance) return true
  const silentMs = Math.max(unchangedMs, stored.host === host ? at - stored.at : 0)
  return silentMs >= (MISSED_BEATS - 1) * stored.intervalMs
}

/** Returns the results that a new leader continues from. A failed job runs again, and with another plenum.yaml every job does. */
export function inheritedResults(stored: Heartbeat | undefined, declarations: string): Heartbeat['jobs'] {
  const results = stored?.declarations === declarations ? Object.entries(stored.jobs) : []
  return Object.fromEntries(results.filter(([, result]) => result?.failures === 0))
}
