/** Defines `plenum uses`. */
import { defineCommand } from '../../../terminal/command.ts'

export const USES_COMMAND = defineCommand({
  name: 'uses',
  summary: 'Show which DAGs use which connections and variables',
  description:
    'Lists the connections and variables that DAG code uses, and where each is declared or stored. Does not run the code or need a plenum.yaml. Exits with status 1 if an entry is missing.',
  arguments: { '[id]': 'show every use of this id or environment variable' },
  options: {
    '--dags <folder>': "folder with the DAG code (default: the hub's folder, or else the current folder)",
    '--offline': 'do not connect to Vault',
    '--duplicates': {
      help: 'read the values in Vault and list duplicate credentials',
      conflicts: ['offline'],
    },
  },
  examples: ['plenum uses', 'plenum uses warehouse', 'plenum uses --duplicates -e prod'],
  run: async (options, screen, { id }) => (await import('./uses.ts')).uses(options, screen, id),
})
