/** Defines `plenum sync`. */
import { defineCommand } from '../../../terminal/command.ts'
import { SYNC_OPTIONS } from './options.ts'

export const SYNC_COMMAND = defineCommand({
  name: 'sync',
  summary: "Copy changes made in Airflow's UI, CLI or API to Vault",
  description:
    "Watches the connection and variable tables in Airflow's database and writes each change to Vault as a new version, which Airflow then reads. An entry that changed in both Airflow and Vault is reported as a conflict, unless --on-conflict picks a winner. Runs until stopped. It is safe to kill and restart, or to run twice: no change is lost or written twice.",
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
