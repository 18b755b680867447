/** The options of `plenum sync`. */
import { parseDuration, parseMoment, parsePlace, parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { SERVICE_OPTION } from '../../../terminal/schedule.ts'
import { DATABASE, PROJECT_RULES } from '../../../terminal/shared-options.ts'

export const SYNC_OPTIONS = {
  ...DATABASE,
  '--once': 'one pass, then exit: 0 if all is in step, 1 if somebody has to act',
  '--dry-run': 'show what one pass would do, and write nothing',
  '--interval <duration>': { help: 'time between two looks at the tables', default: '2s', parse: parseDuration },
  '--full-every <duration>': {
    help: 'time between two full comparisons with Vault (default: 10m; 1m with --both-ways)',
    parse: parseDuration,
  },
  '--listen <place>': {
    help: '/healthz and /metrics at HOST:PORT, or none',
    default: '127.0.0.1:9464',
    parse: parsePlace,
  },
  // Importing `CONFLICT_RULES` would load sync, the hub and both clients at the start of every command.
  '--on-conflict <rule>': {
    help: 'what to do if both sides have changed',
    choices: ['report', 'airflow-wins', 'vault-wins'],
    default: 'report',
  },
  '--both-ways': "also write changes in Vault that contain no secret to Airflow's database",
  '--delete-gone <set>': {
    help: 'after sync has stopped because many rows are gone: delete this set in Vault too',
    conflicts: ['keepGone'],
  },
  '--keep-gone <set>': 'in the same case: keep this set in Vault, and follow the rest',
  '--undelete [pass]': {
    help: 'restore in Vault what sync deleted (default: the last time it deleted many)',
    preset: 'last',
  },
  '--since <time>': {
    help: 'with --undelete: everything deleted since then (2h, 3d, 2026-01-31T12:00Z)',
    parse: parseMoment,
  },
  '-y, --yes': 'with --undelete: do it without asking',
  '--status': 'state of the sync that runs at --listen; exit status 1 if somebody has to act',
  '--print-trigger': 'print the SQL that makes PostgreSQL report changes at once, and exit',
  '--only <pattern>': {
    help: 'follow only what matches: an id with * and ?, or kind:pattern (variable:report_*)',
    repeat: true,
  },
  '--except <pattern>': { help: 'do not follow what matches', repeat: true },
  ...PROJECT_RULES,
  '--with-defaults': "also follow Airflow's own default connections that nobody has edited",
  '--open-teams': 'no warning that tasks of every team can read what belongs to one team in Airflow',
  '--port <port>': { help: 'port of the embedded server, if --once has to start it', parse: parsePort },
  '--schedule <by>': {
    ...SERVICE_OPTION,
    conflicts: ['once', 'dryRun', 'status', 'undelete', 'printTrigger', 'deleteGone', 'keepGone'],
  },
} as const
export type SyncFlags = Flags<typeof SYNC_OPTIONS>
