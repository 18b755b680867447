/** The names of the monitor's checks. */
export const CHECKS = [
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
  'sync',
  'audit',
] as const

export type CheckName = (typeof CHECKS)[number]
