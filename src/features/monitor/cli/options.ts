/** The options of `plenum monitor`. */
import { parseDuration, parsePlace } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { SERVICE_OPTION } from '../../../terminal/schedule.ts'
import { AUDIT_LOG } from '../../../terminal/shared-options.ts'
import { CHECKS } from '../model/checks.ts'

export const MONITOR_OPTIONS = {
  '--once': 'check once and print the alerts; exit 1 if there is one',
  '--listen <place>': {
    help: '/healthz and /metrics at HOST:PORT, or none',
    default: '127.0.0.1:9466',
    parse: parsePlace,
  },
  ...AUDIT_LOG,
  '--sync <place>': { help: 'also watch the sync that listens at HOST:PORT', parse: parsePlace },
  '--skip <check...>': { help: 'leave these out', choices: CHECKS },
  '--interval <duration>': {
    help: 'time between two looks at seals, sync and the audit logs',
    default: '30s',
    parse: parseDuration,
  },
  '--full-every <duration>': {
    help: 'time between two rounds of the other checks',
    default: '5m',
    parse: parseDuration,
  },
  '--window <duration>': { help: 'how long a failed look-up or login counts', default: '15m', parse: parseDuration },
  '--schedule <by>': { ...SERVICE_OPTION, conflicts: ['once'] },
} as const
export type MonitorFlags = Flags<typeof MONITOR_OPTIONS>

export const CONFIG_OPTIONS = {
  '--mail-to <address>': 'who gets every alert (required)',
  '--smtp <place>': { help: 'HOST:PORT of the mail server', default: 'localhost:25' },
  '--runbook <url>': { help: "where your people read Plenum's page of alerts", default: 'docs/alerts.md' },
  '--out <folder>': 'where to write (default: monitoring/ENVIRONMENT)',
  '--force': 'replace files that differ, and keep them as .old',
} as const
export type ConfigFlags = Flags<typeof CONFIG_OPTIONS>
