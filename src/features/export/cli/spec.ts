/** Defines `plenum export`. */
import { defineCommand } from '../../../terminal/command.ts'
import { EXPORT_OPTIONS } from './options.ts'

export const EXPORT_COMMAND = defineCommand({
  name: 'export',
  summary: 'Export connections and variables as Airflow JSON or dotenv',
  description:
    'Writes the values that Airflow reads from Vault, in plaintext. The output is JSON for `airflow connections import` or `airflow variables import`, or a dotenv file of AIRFLOW_CONN_* and AIRFLOW_VAR_* lines and the environment variables that Airflow gets. If an entry cannot be exported, reports it and exits with status 1. For an environment variable that you did not name, that is only a warning. For service secrets, use `plenum env`.',
  arguments: {
    '<format>': { help: 'the export format', choices: ['connections', 'variables', 'dotenv'] },
    '[id...]': 'export only these entries or environment variables',
  },
  options: EXPORT_OPTIONS,
  examples: [
    'plenum export connections --out ~/connections.json',
    'plenum export variables --project trading --out ~/variables.json',
    'plenum export dotenv warehouse --out .plenum/warehouse.env',
  ],
  run: async (options, screen, { format, id }) =>
    (await import('./export.ts')).exportCommand(options, screen, format, id),
})
