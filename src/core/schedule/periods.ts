/** What can run a command on a schedule, and how often. This file imports nothing, because `--help` loads it. */
export const SCHEDULERS = ['systemd', 'cron', 'kubernetes'] as const
export type Scheduler = (typeof SCHEDULERS)[number]

/** The hour lies after the one that a change to summer time leaves out. */
export const PERIODS = {
  hour: { calendar: '*-*-* *:17:00', cron: '17 * * * *' },
  day: { calendar: '*-*-* 04:17:00', cron: '17 4 * * *' },
  week: { calendar: 'Tue *-*-* 04:17:00', cron: '17 4 * * 2' },
  month: { calendar: '*-*-01 04:17:00', cron: '17 4 1 * *' },
} as const
export type Period = keyof typeof PERIODS
