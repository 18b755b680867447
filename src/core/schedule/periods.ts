/** The supported schedulers and intervals. This file has no imports, because `--help` loads it. */
export const SCHEDULERS = ['systemd', 'cron', 'kubernetes'] as const
export type Scheduler = (typeof SCHEDULERS)[number]

/**
 * The schedule for each period. Daily, weekly and monthly jobs run at 04:17, to avoid the hour that is skipped when
 * daylight saving time starts.
 */
export const PERIODS = {
  hour: { calendar: '*-*-* *:17:00', cron: '17 * * * *' },
  day: { calendar: '*-*-* 04:17:00', cron: '17 4 * * *' },
  week: { calendar: 'Tue *-*-* 04:17:00', cron: '17 4 * * 2' },
  month: { calendar: '*-*-01 04:17:00', cron: '17 4 1 * *' },
} as const
export type Period = keyof typeof PERIODS
