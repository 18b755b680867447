/** Defines `plenum init`. */
import { defineCommand } from '../../../terminal/command.ts'

export const INIT_COMMAND = defineCommand({
  name: 'init',
  summary: 'Create a new hub in this folder',
  description:
    'Creates plenum.yaml with the Airflow and provider versions that it finds, and tells git and Docker to ignore .plenum. Never overwrites a file. For a project that already has connections or variables, use `plenum adopt`. In a second clone or a moved hub, asks whether to share the embedded store.',
  options: {
    '--name <name>': 'name of the hub (default: from the name of the folder)',
    '--project <name>': { help: 'name of the first project', default: 'main' },
    '--new-store': 'in an existing hub: accept that its store is gone, and start with an empty one',
    '-y, --yes': 'create the hub even in an existing Airflow project or inside another hub',
  },
  examples: ['plenum init', 'plenum init --name analytics --project reporting'],
  run: async (options, screen) => (await import('./init.ts')).init(options, screen),
})
