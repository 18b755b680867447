/** Defines `plenum doctor`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DOCTOR_OPTIONS } from './options.ts'

export const DOCTOR_COMMAND = defineCommand({
  name: 'doctor',
  summary: 'Check an Airflow project for problems with its secrets',
  description:
    'Checks the settings, containers and DAGs in a folder, and lists the problems in the order to fix them. Works without plenum.yaml. Never runs project code or prints secret values. Connects to Vault or a database only if you specify one. Exits with status 1 if it finds an error.',
  arguments: { '[path]': 'the project folder (default: the current folder)' },
  options: DOCTOR_OPTIONS,
  examples: [
    'plenum doctor',
    'plenum doctor ../pipelines --write-baseline',
    'plenum doctor --fail-on warning --sarif doctor.sarif',
  ],
  run: async (options, screen, { path }) => (await import('./doctor.ts')).doctor(path, options, screen),
})
