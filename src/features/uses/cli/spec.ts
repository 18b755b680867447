/** Defines `plenum uses`. */
import { defineCommand } from '../../../terminal/command.ts'

export const USES_COMMAND = defineCommand({
  name: 'uses',
  summary: 'Show which DAGs use which connections and variables',
  description:
    'Lists what DAG code needs, beside what is declared and stored. Runs none of the code, and needs no plenum.yaml. Exit 1 if something is missing.',
  arguments: { '[id]': 'show each place that uses this id' },
  options: {
    '--dags <folder>': "where the code is (default: the hub's folder, else this one)",
    '--offline': 'do not ask Vault',
    '--duplicates': {
      help: 'read the values in Vault, and name credentials that are stored twice',
      conflicts: ['offline'],
    },
  },
  examples: ['plenum uses', 'plenum uses warehouse', 'plenum uses --duplicates -e prod'],
  run: async (options, screen, { id }) => (await import('./uses.ts')).uses(options, screen, id),
})
