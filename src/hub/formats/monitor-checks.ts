/** The names of the monitor's checks. */
export const MONITOR_CHECKS = [
  'hub',
  'credentials',
  'verify',
  'airflow',
  'drift',
  'rotations',
  'backup',
  'review',
  'members',
  'seal',
  'audit',
  'maintenance',
  'disks',
] as const

export type MonitorCheck = (typeof MONITOR_CHECKS)[number]
