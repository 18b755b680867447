/** Defines `plenum doctor`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DOCTOR_OPTIONS } from './options.ts'

export const DOCTOR_COMMAND = defineCommand({
  name: 'doctor',
  summary: 'Check an Airflow project for problems with its secrets',
  description:
    'Reads the settings, containers and DAGs in a folder, and lists what to mend first. Needs no plenum.yaml, runs nothing of the project, and shows no value. Asks a Vault or a database only if you name it. Exit 1 when there is an error.',
  arguments: { '[path]': 'the folder of the project (default: this one)' },
  options: DOCTOR_OPTIONS,
  examples: [
    'plenum doctor',
    'plenum doctor ../pipelines --write-baseline',
    'plenum doctor --fail-on warning --sarif doctor.sarif',
  ],
  run: async (options, screen, { path }) => (await import('./doctor.ts')).doctor(path, options, screen),
})
