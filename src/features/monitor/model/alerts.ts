/**
 * The alert definitions. Each alert compares one gauge with a threshold, so Prometheus and `--once` can evaluate the
 * same table. Pure.
 */
import type { Labels } from '../../../base/text/exposition.ts'
import { LIMITS, type MetricName, notesOf, type Sample } from '../../../core/health/metrics.ts'
import { visible } from '../../../base/sensitive/index.ts'

export interface Alert {
  readonly name: string
  readonly severity: 'critical' | 'warning'
  readonly when: readonly [metric: MetricName, is: '<' | '>', limit: number, only?: Labels]
  /** How long the condition must hold before Prometheus fires the alert. */
  readonly minutes: number
  readonly summary: string
}

const of =
  (severity: Alert['severity']) =>
  (name: string, when: Alert['when'], minutes: number, summary: string): Alert => ({
    name,
    severity,
    when,
    minutes,
    summary,
  })
const [critical, warning] = [of('critical'), of('warning')]

export const ALERTS: readonly Alert[] = [
  critical(
    'PlenumVaultDown',
    ['plenum_vault_serving', '<', 1],
    1,
    'Vault is unavailable, and Airflow may be using outdated values',
  ),
  critical('PlenumSealed', ['plenum_node_sealed', '>', 0], 2, 'a node is sealed'),
  critical('PlenumLookupsFailing', ['plenum_recent_lookup_failures', '>', 0], 0, "Airflow's lookups are failing"),
  critical(
    'PlenumAirflowLoginRejected',
    ['plenum_recent_login_failures', '>', 0, { client: 'airflow' }],
    // If only one pod is rejected, the role's other pods get time to log in.
    2,
    "Vault is rejecting Airflow's logins",
  ),
  critical(
    'PlenumVerifyFailing',
    ['plenum_verify_failures', '>', 0],
    6,
    'a lookup, a role or a stored value fails verification',
  ),
  critical(
    'PlenumAirflowFailing',
    ['plenum_airflow_problems', '>', 0],
    6,
    'Airflow may not be getting its values from Vault',
  ),
  critical('PlenumCredentialEnded', ['plenum_credential_left_seconds', '<', 1], 0, 'a secret ID no longer works'),
  critical('PlenumPipelineLockedOut', ['plenum_pipeline_locked_out', '>', 0], 0, 'a pipeline cannot log in to Vault'),
  critical('PlenumBackupProofFailed', ['plenum_backup_proof_failed', '>', 0], 0, 'a backup failed its restore test'),
  critical(
    'PlenumRotationStopped',
    ['plenum_rotation_stopped', '>', 0, { phase: 'replace' }],
    6,
    'a rotation stopped halfway, and tasks may be locked out',
  ),
  critical(
    'PlenumLoginStale',
    ['plenum_login_stale', '>', 0],
    0,
    "a database or service rejects a rotated entry's current value",
  ),
  critical(
    'PlenumRestoreUnfinished',
    ['plenum_restore_unfinished', '>', 0],
    0,
    'restoring a backup may have reinstated access that was revoked',
  ),
  warning('PlenumCheckFailed', ['plenum_check_ok', '<', 1], 10, 'a check could not run'),
  warning('PlenumClusterDegraded', ['plenum_cluster_problems', '>', 0], 6, 'a node is unavailable or lagging'),
  warning('PlenumDiskLow', ['plenum_disks_low', '>', 0], 2, 'a disk is nearly full, so logins or backups may fail'),
  warning(
    'PlenumLoginsFailing',
    ['plenum_recent_login_failures', '>', 0, { client: '' }],
    0,
    'Vault is rejecting logins',
  ),
  warning(
    'PlenumDatabaseFallback',
    ['plenum_recent_fallbacks', '>', 0, { kind: 'connection' }],
    0,
    'Airflow may have read a connection from its database instead of Vault',
  ),
  warning('PlenumDrift', ['plenum_drift', '>', 0], 30, 'Vault differs from plenum.yaml'),
  warning(
    'PlenumEntriesExpiring',
    ['plenum_entries_expiring', '>', 0],
    30,
    'Vault will delete entries (delete_version_after)',
  ),
  warning(
    'PlenumCredentialEnding',
    ['plenum_credential_left_seconds', '<', LIMITS.secretIdLeft],
    0,
    'a secret ID expires in less than 12 days',
  ),
  warning('PlenumCertificateEnding', ['plenum_certificate_ending', '>', 0], 0, 'a certificate expires soon'),
  warning(
    'PlenumRotationOverdue',
    ['plenum_rotation_left_seconds', '<', LIMITS.rotationLeft],
    // A new rule makes an old entry overdue at once, so the job gets time for its first run.
    30,
    'a rotation is more than 2 days overdue',
  ),
  warning(
    'PlenumRotationUnfinished',
    ['plenum_rotation_stopped', '>', 0, { phase: 'retire' }],
    6,
    'a rotation is unfinished, so the old value may still work',
  ),
  warning('PlenumRestartNeeded', ['plenum_rotation_restart_needed', '>', 0], 0, 'a process lacks a rotated value'),
  warning('PlenumLoginExpiring', ['plenum_login_expiring', '>', 0], 0, 'a password expires before its next rotation'),
  warning(
    'PlenumLoginUntested',
    ['plenum_login_untested', '>', 0],
    30,
    'a rotated entry has not been tested since it was changed or restored',
  ),
  warning(
    'PlenumBackupOld',
    ['plenum_backup_age_seconds', '>', LIMITS.backupAge],
    0,
    'no backup was taken in the last 2 days',
  ),
  warning(
    'PlenumBackupUnproven',
    ['plenum_proven_backup_age_seconds', '>', LIMITS.restoreTestAge],
    0,
    'no backup from the last 8 days has passed a restore test',
  ),
  warning('PlenumAccessReviewDue', ['plenum_access_review_left_seconds', '<', 0], 0, 'an access review is due'),
  warning(
    'PlenumMaintenanceFailing',
    ['plenum_maintenance_problems', '>', 0],
    10,
    'a job fails, or the maintenance service is stopped or outdated',
  ),
]

/** While `source` fires, the `targets` with the same values of the labels in `equal` are muted. */
export const MUTES: readonly { source: string; targets: readonly string[]; equal: readonly string[] }[] = [
  { source: 'PlenumVaultDown', targets: ['PlenumCheckFailed', 'PlenumClusterDegraded'], equal: [] },
  { source: 'PlenumAirflowLoginRejected', targets: ['PlenumVerifyFailing', 'PlenumAirflowFailing'], equal: [] },
  { source: 'PlenumCredentialEnded', targets: ['PlenumCredentialEnding'], equal: ['role'] },
]

export interface Firing extends Pick<Alert, 'name' | 'severity' | 'summary'>, Pick<Sample, 'labels' | 'notes'> {}

export function firingOf(samples: readonly Sample[]): Firing[] {
  return ALERTS.flatMap(({ name, severity, summary, when: [wanted, is, limit, only = {}] }) =>
    samples
      .filter(({ metric, value }) => metric === wanted && (is === '<' ? value < limit : value > limit))
      // As in Prometheus, a missing label equals an empty one.
      .filter(({ labels }) => Object.entries(only).every(([key, value]) => (labels[key] ?? '') === value))
      .map((one) => ({ name, severity, summary, labels: one.labels, notes: notesOf(one) })),
  )
}

export function titleOf({ name, labels }: Firing): string {
  const pairs = Object.entries(labels).flatMap(([key, value]) => (value === '' ? [] : `${key}=${value}`))
  return visible([name, ...pairs].join(' '))
}

const MAX_NOTES = 10

export function noteLines({ notes }: Firing): string[] {
  const more = notes.length > MAX_NOTES ? [`and ${notes.length - MAX_NOTES} more`] : []
  return [...notes.slice(0, MAX_NOTES).map((note) => visible(note)), ...more]
}
