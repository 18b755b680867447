/** The options of `plenum sync` and its subcommands. */
import { parseDuration, parseMoment, parseHostAndPort, parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { SERVICE_OPTION } from '../../../terminal/schedule.ts'
import { DATABASE, DRY_RUN, PROJECT_RULES, YES } from '../../../terminal/shared-options.ts'

const LISTEN = { default: '127.0.0.1:9464', parse: parseHostAndPort } as const

export const STATUS_OPTIONS = { '--listen <address>': { ...LISTEN, help: 'HOST:PORT of the running sync' } } as const
export type StatusFlags = Flags<typeof STATUS_OPTIONS>

export const UNDELETE_OPTIONS = {
  '--since <time>': { help: 'restore entries deleted since this time (2h, 3d, 2026-01-31T12:00Z)', parse: parseMoment },
  ...DRY_RUN,
  ...YES,
  '--port <port>': { help: 'port of the embedded server, if it must be started', parse: parsePort },
} as const
export type UndeleteFlags = Flags<typeof UNDELETE_OPTIONS>

export const SYNC_OPTIONS = {
  ...DATABASE,
  '--once': 'sync once; exit 0 if in sync, 1 if anything needs attention',
  '--dry-run': 'show what --once or --schedule would do without writing anything',
  '--interval <duration>': { help: "how often to poll Airflow's tables", default: '2s', parse: parseDuration },
  '--full-every <duration>': {
    help: 'how often to run a full comparison with Vault (default: 10m; 1m with --both-ways)',
    parse: parseDuration,
  },
  '--listen <address>': { ...LISTEN, help: 'HOST:PORT to serve /healthz and /metrics on, or none' },
  // These choices duplicate `CONFLICT_RULES`. Importing that constant would slow the startup of every command, by
  // loading the sync code, the hub code and the Vault and database clients.
  '--on-conflict <rule>': {
    help: 'what to do if an entry changed in both Airflow and Vault',
    choices: ['report', 'airflow-wins', 'vault-wins'],
    default: 'report',
  },
  '--both-ways': "also copy non-secret changes from Vault to Airflow's database",
  '--delete-gone <set>': {
    help: 'confirm the bulk deletion with this ID: delete its entries from Vault too',
    conflicts: ['keepGone'],
  },
  '--keep-gone <set>': 'reject the bulk deletion with this ID: keep its entries in Vault',
  '--only <pattern>': {
    help: 'sync only matching IDs: a pattern with * and ?, or kind:pattern (variable:report_*)',
    repeat: true,
  },
  '--except <pattern>': { help: 'do not sync matching IDs', repeat: true },
  ...PROJECT_RULES,
  '--with-defaults': "also sync Airflow's unmodified default connections",
  '--open-teams': "do not warn when an Airflow team's entries become readable by all teams",
  '--port <port>': { help: 'port of the embedded server, if --once has to start it', parse: parsePort },
  '--schedule <by>': {
    ...SERVICE_OPTION,
    conflicts: ['compose', 'once', 'deleteGone', 'keepGone'],
  },
} as const
export type SyncFlags = Flags<typeof SYNC_OPTIONS>
