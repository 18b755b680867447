/**
 * The Prometheus metrics of a hub, which the checks measure.
 *
 * Invariant: every label value is a constant or comes from the hub's configuration. A Vault client therefore cannot
 * create new time series by requesting arbitrary paths.
 */
import { type Labels, metricText } from '../../base/text/exposition.ts'
import type { Hub } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const METRICS = {
  plenum_check_ok: 'Whether the check was able to run',
  plenum_vault_serving: 'Whether Vault is unsealed and has a leader',
  plenum_node_sealed: 'Whether the node is sealed',
  plenum_cluster_problems: 'Problems with nodes and raft members',
  plenum_lookups_total: "Airflow's lookups, by outcome",
  plenum_recent_lookup_failures: 'Recent lookups that failed',
  plenum_recent_fallbacks: 'Recent lookups for which Airflow may have fallen back to its database',
  plenum_recent_login_failures: 'Recent logins that were rejected',
  plenum_verify_failures: 'Lookups and permissions that fail verification',
  plenum_airflow_problems: "Failures in the last probe of Airflow, and at Airflow's address of Vault",
  plenum_drift: 'Entries, policies and roles that differ from plenum.yaml',
  plenum_entries_expiring: 'Entries that Vault will delete because of delete_version_after',
  plenum_credential_left_seconds: 'Time until a secret ID expires',
  plenum_pipeline_locked_out: 'Whether a pipeline can no longer log in as it did in its last run',
  plenum_certificate_left_seconds: 'Time until a certificate expires',
  plenum_certificate_ending: 'Whether a certificate has less than 14 days and less than a sixth of its lifetime left',
  plenum_rotation_left_seconds: 'Time until a rotation is due',
  plenum_rotation_stopped: 'Whether a rotation stopped halfway',
  plenum_rotation_restart_needed: "Whether a process may have a rotated entry's old value in its environment",
  plenum_login_stale: "Whether a database or service rejected a rotated entry's current value",
  plenum_login_expiring: 'Whether the password of a rotated entry expires before its next rotation',
  plenum_login_untested: 'Whether a rotated entry changed after its last test',
  plenum_backup_age_seconds: 'Age of the last backup',
  plenum_proven_backup_age_seconds: 'Age of the last backup that passed a restore test',
  plenum_backup_proof_failed: 'Whether the last restore test failed',
  plenum_restore_unfinished: 'Whether a backup restore undid revocations that still need to be reapplied',
  plenum_access_review_age_seconds: 'Age of the last access review',
  plenum_access_review_left_seconds: 'Time until an access review is due',
  plenum_maintenance_problems: 'Failed jobs, a missing heartbeat or an outdated plenum.yaml',
  plenum_disks_low: 'Folders of data, audit logs or backups whose disk is nearly full',
} as const

export type MetricName = keyof typeof METRICS

export interface Sample {
  readonly metric: MetricName
  readonly value: number
  readonly labels: Labels
  /** Human-readable details. They are never included in /metrics. */
  readonly notes: readonly string[]
}

/** The result of one monitor check. */
export interface Checked {
  /**
   * The measured samples. Absent if the check could not measure anything, in which case the previous samples are
   * retained.
   */
  readonly samples?: readonly Sample[]
  /**
   * Describes what the check could not observe. If this list is not empty, the check counts as failed, but `samples` is
   * still used.
   */
  readonly gaps?: readonly string[]
}

/** The labels shared by every series. */
export type Scope = { readonly hub: string; readonly environment: string }

export function sample(
  metric: MetricName,
  value: number | boolean,
  labels: Labels = {},
  notes: readonly string[] = [],
): Sample {
  return { metric, value: Number(value), labels, notes }
}

export function metricsText(scope: Scope, samples: readonly Sample[]): string {
  return Object.entries(METRICS)
    .map(([name, help]) =>
      metricText(
        name,
        name.endsWith('_total') ? 'counter' : 'gauge',
        help,
        samples.filter(({ metric }) => metric === name).map(({ labels, value }) => [{ ...scope, ...labels }, value]),
      ),
    )
    .join('')
}

const DAY = 86_400

/** The thresholds of the checks and of their alerts, in seconds. */
export const LIMITS: Readonly<Record<'secretIdLeft' | 'rotationLeft' | 'backupAge' | 'restoreTestAge', number>> = {
  secretIdLeft: 12 * DAY,
  rotationLeft: -2 * DAY,
  backupAge: 2 * DAY,
  restoreTestAge: 8 * DAY,
}

export const secondsUntil = (time: number): number => Math.round((time - Date.now()) / 1000)

export const accessDeniedGap = (what: string): string =>
  `this token is not allowed to see ${what}: run ${plenum('monitor setup')}`

/** Counts the findings by project. Returns one sample per project, plus one for findings that belong to no project. */
export function byProject(
  metric: MetricName,
  { projects }: Hub,
  found: readonly { project?: string | undefined; note: string }[],
): Sample[] {
  return ['', ...projects.map(({ name }) => name)].map((name) => {
    const notes = found.filter(({ project = '' }) => project === name).map(({ note }) => note)
    return sample(metric, notes.length, { project: name }, notes)
  })
}

export function notesOf({ metric, value, notes }: Sample): readonly string[] {
  if (!metric.endsWith('_seconds') || notes.length > 0) return notes
  if (!Number.isFinite(value)) return ['none has ever been recorded']
  const word = metric.includes('_age_') ? 'old' : value < 0 ? 'overdue' : 'left'
  return [`${Math.abs(value / DAY).toFixed(1)} days ${word}`]
}
