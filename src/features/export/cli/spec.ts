/** Defines `plenum export`. */
import { defineCommand } from '../../../terminal/command.ts'
import { EXPORT_OPTIONS } from './options.ts'

export const EXPORT_COMMAND = defineCommand({
  name: 'export',
  summary: 'Export connections and variables for Airflow or as dotenv',
  description:
    'Writes what Airflow gets from Vault, in plaintext: as JSON for `airflow connections import` or `airflow variables import`, or both as AIRFLOW_CONN_* and AIRFLOW_VAR_* lines. An entry that cannot be exported is named, and the exit status is 1. For service secrets, use `plenum env`.',
  arguments: {
    '<format>': { help: 'what to write', choices: ['connections', 'variables', 'dotenv'] },
    '[id...]': 'only these entries',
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
