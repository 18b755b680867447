/** `plenum uses` in the command tree. */
import { Argument, Option } from 'commander'
import type { CommandSpec } from '../../../terminal/command.ts'

export const USES_COMMAND: CommandSpec = {
  name: 'uses',
  summary: 'which DAG needs which connection or variable',
  description:
    'Lists what DAG code needs, beside what is declared and stored. Runs none of the code, and needs no plenum.yaml. Exit 1 if something is missing.',
  arguments: [new Argument('[id]', 'show each place that uses this id')],
  options: [
    new Option('--dags <folder>', "where the code is (default: the hub's folder, else this one)"),
    new Option('--offline', 'do not ask Vault'),
    new Option('--duplicates', 'read the values in Vault, and name credentials that are stored twice').conflicts(
      'offline',
    ),
  ],
  examples: ['plenum uses', 'plenum uses warehouse', 'plenum uses --duplicates -e prod'],
  run: async (options, screen, id) => (await import('./uses.ts')).uses(options, screen, id?.toString()),
}
