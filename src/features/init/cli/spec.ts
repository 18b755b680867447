/** Defines `plenum init`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

export const INIT_COMMAND = defineCommand({
  name: 'init',
  summary: 'Create a new hub in this folder',
  description:
    "Creates plenum.yaml with the detected Airflow and provider versions, and makes git and Docker ignore .plenum. In a Compose or Astro project, also adds the Vault service and connects Airflow to it. For a project that already has connections or variables, use `plenum adopt`. In a moved or re-cloned project, asks whether to use the embedded server's existing data.",
  options: {
    '--name <name>': 'name of the hub (default: based on the folder name)',
    '--project <name>': 'name of the first project (default: main)',
    '--new-store': "start with an empty store if the embedded server's data is missing",
    '-y, --yes': 'create the hub even in an existing Airflow project or inside another hub',
    ...DRY_RUN,
  },
  examples: ['plenum init', 'plenum init --name analytics --project reporting'],
  run: async (options, screen) => (await import('./init.ts')).init(options, screen),
})
