/** `plenum sync`: its options and help texts. */
import { Option } from 'commander'
import { parseDuration, parseMoment, parsePlace, parsePort, several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'
import { databaseOptions } from '../../../terminal/database-options.ts'
import { projectOptions } from '../../../terminal/project-options.ts'

export const SYNC_COMMAND: CommandSpec = {
  name: 'sync',
  summary: 'keep Vault in step with what people do in the Airflow UI, CLI and REST API',
  description:
    "Follows the tables connection and variable of Airflow's database: what is saved there becomes a new version in Vault, where Airflow reads it. What changed on both sides is a conflict, and is reported unless a rule decides. Runs until it is stopped; killed and started again, or started twice, it loses nothing and writes nothing twice.",
  options: [
    ...databaseOptions(),
    new Option('--once', 'one pass, then exit: 0 if all is in step, 1 if somebody has to act'),
    new Option('--dry-run', 'show what one pass would do, and write nothing'),
    new Option('--interval <duration>', 'time between two looks at the tables')
      .default(2000, '2s')
      .argParser(parseDuration),
    new Option(
      '--full-every <duration>',
      'time between two full comparisons with Vault (default: 10m; 1m with --both-ways)',
    ).argParser(parseDuration),
    new Option('--listen <place>', '/healthz and /metrics at HOST:PORT, or none')
      .default({ host: '127.0.0.1', port: 9464 }, '127.0.0.1:9464')
      .argParser(parsePlace),
    new Option('--on-conflict <rule>', 'what to do if both sides have changed')
      // Importing `CONFLICT_RULES` would load sync, the hub and both clients at the start of every command.
      .choices(['report', 'airflow-wins', 'vault-wins'])
      .default('report'),
    new Option('--both-ways', "also write changes in Vault that contain no secret to Airflow's database"),
    new Option(
      '--delete-gone <set>',
      'after sync has stopped because many rows are gone: delete this set in Vault too',
    ).conflicts('keepGone'),
    new Option('--keep-gone <set>', 'in the same case: keep this set in Vault, and follow the rest'),
    new Option(
      '--undelete [pass]',
      'restore in Vault what sync deleted (default: the last time it deleted many)',
    ).preset('last'),
    new Option(
      '--since <time>',
      'with --undelete: everything deleted since then (2h, 3d, 2026-01-31T12:00Z)',
    ).argParser(parseMoment),
    new Option('-y, --yes', 'with --undelete: do it without asking'),
    new Option('--status', 'state of the sync that runs at --listen; exit status 1 if somebody has to act'),
    new Option('--print-trigger', 'print the SQL that makes PostgreSQL report changes at once, and exit'),
    several('--only <pattern>', 'follow only what matches: an id with * and ?, or kind:pattern (variable:report_*)'),
    several('--except <pattern>', 'do not follow what matches'),
    ...projectOptions(),
    new Option('--with-defaults', "also follow Airflow's own default connections that nobody has edited"),
    new Option('--open-teams', 'no warning that tasks of every team can read what belongs to one team in Airflow'),
    new Option('--port <port>', 'port of the embedded server, if --once has to start it').argParser(parsePort),
  ],
  examples: [
    'plenum sync --airflow-home ~/airflow',
    'plenum sync --airflow-home ~/airflow --once --dry-run',
    'PLENUM_IMPORT_DSN=postgresql://reader@db/airflow plenum sync --fernet-key-file key.txt --on-conflict airflow-wins',
    'plenum sync --undelete --dry-run',
    'plenum sync --print-trigger | psql airflow',
  ],
  run: async (options, screen) => (await import('./sync.ts')).sync(options, screen),
}
