/** Defines `plenum sync`. */
import { defineCommand } from '../../../terminal/command.ts'
import { SYNC_OPTIONS } from './options.ts'

export const SYNC_COMMAND = defineCommand({
  name: 'sync',
  summary: "Copy changes made in Airflow's UI, CLI or API to Vault",
  description:
    "Follows the tables connection and variable of Airflow's database: what is saved there becomes a new version in Vault, where Airflow reads it. What changed on both sides is a conflict, and is reported unless a rule decides. Runs until it is stopped; killed and started again, or started twice, it loses nothing and writes nothing twice.",
  options: SYNC_OPTIONS,
  examples: [
    'plenum sync --airflow-home ~/airflow',
    'plenum sync --airflow-home ~/airflow --once --dry-run',
    'PLENUM_IMPORT_DSN=postgresql://reader@db/airflow plenum sync --fernet-key-file key.txt --on-conflict airflow-wins',
    'plenum sync --undelete --dry-run',
    'plenum sync --print-trigger | psql airflow',
  ],
  run: async (options, screen) => (await import('./sync.ts')).sync(options, screen),
})
