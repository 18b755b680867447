/** Defines `plenum adopt`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ADOPT_OPTIONS } from './options.ts'

export const ADOPT_COMMAND = defineCommand({
  name: 'adopt',
  summary: "Move an existing Airflow project's secrets to Vault",
  description:
    'Shows what it will change, and asks. Then it imports the secrets into Vault, connects Airflow to it, and edits DAG code where that is safe. A value moves only if every lookup keeps its result. It ends with "Adopted.", or with "Not adopted:" and exit status 1. A second run changes nothing, and --undo puts all files back. In a clone of an adopted project, it sets up that machine.',
  arguments: { '[path]': "the project's folder (default: this one)" },
  options: ADOPT_OPTIONS,
  examples: ['plenum adopt --dry-run', 'plenum adopt ~/airflow --skip code', 'plenum adopt --undo'],
  run: async (options, screen, { path }) => (await import('./adopt.ts')).adoptCommand(path, options, screen),
})
