/** The options of `plenum monitor`. */
import { parseDuration, parseHostAndPort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { SERVICE_DRY_RUN, SERVICE_OPTION } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, DRY_RUN, YES } from '../../../terminal/shared-options.ts'
import { MONITOR_CHECKS } from '../../../hub/formats/monitor-checks.ts'

export const STATUS_OPTIONS = {
  '--verbose': 'show every check, including those that passed',
  '--strict': 'also fail if a check could not run',
} as const

export const MONITOR_OPTIONS = {
  '--once': 'check once and print the alerts; exit with status 1 if any fire',
  '--jobs': {
    help: 'run as the maintenance service, with the jobs and settings under `maintenance` in plenum.yaml',
    conflicts: ['once', 'schedule', 'listen', 'skip', 'auditLog', 'interval'],
  },
  '--listen <address>': {
    help: 'serve /healthz and /metrics at HOST:PORT, or none to disable',
    default: '127.0.0.1:9466',
    parse: parseHostAndPort,
  },
  ...AUDIT_LOG,
  '--skip <check...>': { help: 'checks to skip', choices: MONITOR_CHECKS },
  '--interval <duration>': {
    help: 'how often to check seal status and the audit logs',
    default: '30s',
    parse: parseDuration,
  },
  '--full-every <duration>': {
    help: 'how often to run the checks not covered by --interval',
    default: '5m',
    parse: parseDuration,
  },
  '--window <duration>': {
    help: 'time window for counting failed lookups and logins',
    default: '15m',
    parse: parseDuration,
  },
  '--schedule <by>': { ...SERVICE_OPTION, conflicts: ['once'] },
  ...SERVICE_DRY_RUN,
} as const
export type MonitorFlags = Flags<typeof MONITOR_OPTIONS>

export const CONFIG_OPTIONS = {
  '--mail-to <address>': 'email address that receives all alerts (required)',
  '--smtp <address>': { help: 'HOST:PORT of the mail server', default: 'localhost:25' },
  '--runbook <url>': {
    help: "URL of Plenum's alert documentation, for your team to read",
    default: 'docs/reference/alerts.md',
  },
  '--out <folder>': 'output folder (default: monitoring/ENVIRONMENT)',
  '--overwrite': 'overwrite existing files that differ, saving each as FILE.old first',
  ...DRY_RUN,
} as const
export type ConfigFlags = Flags<typeof CONFIG_OPTIONS>

export const INVITE_OPTIONS = {
  '--host <name>': { help: 'name of the host that will run the service', required: true },
  '--lifetime <duration>': {
    help: "how long the host's login lasts without renewal",
    default: '90d',
    parse: parseDuration,
  },
  '--variables <file>':
    'file of NAME=VALUE lines for the service, such as PLENUM_WEBHOOK_URL or the keys of an S3 bucket',
  '--auto-unseal':
    "DANGER: store unseal shares on the host, for restarts and restore tests; its disk then opens Vault's data",
  '--identity <file>': { help: 'private age or PGP key that decrypts a share from `cluster init`', repeat: true },
  '--shares <file>': { help: 'file with one encrypted key share, or with one plaintext share per line', repeat: true },
  ...YES,
  ...DRY_RUN,
} as const
export type InviteFlags = Flags<typeof INVITE_OPTIONS>

export const JOIN_OPTIONS = { ...YES, ...DRY_RUN } as const
export type JoinFlags = Flags<typeof JOIN_OPTIONS>

export const MANIFESTS_OPTIONS = {
  '--overwrite-role': 'take over Vault roles from a CronJob or another namespace; LOCKS OUT the pods that use them now',
  ...DRY_RUN,
} as const
export type ManifestsFlags = Flags<typeof MANIFESTS_OPTIONS>
