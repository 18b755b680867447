/**
 * The metrics of a hub. Pure.
 *
 * Invariant: a label's value is a fixed word or comes from the hub's files. No request to Vault can add a series.
 */
import { type Labels, metricText } from '../../../base/text/exposition.ts'

export const METRICS = {
  plenum_check_ok: 'Whether the check could be made',
  plenum_vault_serving: 'Whether Vault is unsealed and has a leader',
  plenum_node_sealed: 'Whether the node is sealed',
  plenum_cluster_problems: 'Problems of nodes and raft members',
  plenum_lookups_total: "Airflow's look-ups, by outcome",
  plenum_recent_lookup_failures: 'Recent look-ups that failed',
  plenum_recent_fallbacks: 'Recent look-ups that Airflow may have answered from its database',
  plenum_recent_login_failures: 'Recent logins that were refused',
  plenum_verify_failures: 'Look-ups and rights that fail verification',
  plenum_drift: 'Entries, policies and roles that differ from plenum.yaml',
  plenum_entries_expiring: 'Entries that Vault will delete because of delete_version_after',
  plenum_credential_left_seconds: 'Time until a secret-id ends',
  plenum_certificate_left_seconds: 'Time until a certificate ends',
  plenum_rotation_left_seconds: 'Time until a rotation is due',
  plenum_rotation_stopped: 'Whether a rotation stopped halfway',
  plenum_login_stale: 'Whether the provider rejected a rotated entry',
  plenum_login_expiring: 'Whether the password of a rotated entry expires before its next rotation',
  plenum_login_untested: 'Whether a rotated entry changed after its last test',
  plenum_backup_age_seconds: 'Age of the last backup',
  plenum_proven_backup_age_seconds: 'Age of the last proven backup',
  plenum_backup_proof_failed: 'Whether the last proof of a backup failed',
  plenum_restore_unfinished: 'Whether a restore has yet to shut out what was revoked after its backup',
  plenum_access_review_age_seconds: 'Age of the last access review',
  plenum_access_review_left_seconds: 'Time until an access review is due',
  plenum_sync_age_seconds: "Sync's lag",
  plenum_sync_problems: 'Conflicts and failures of sync',
} as const

export type MetricName = keyof typeof METRICS

export interface Sample {
  readonly metric: MetricName
  readonly value: number
  readonly labels: Labels
  /** The particulars, for people. They never reach /metrics. */
  readonly notes: readonly string[]
}

/** The result of one check of the monitor. */
export interface Checked {
  /** Absent if nothing could be seen. The last ones stay then. */
  readonly samples?: readonly Sample[]
  /** What could not be seen. With any of these the check has failed, and its samples still count. */
  readonly gaps?: readonly string[]
}

/** The labels of every series. */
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
