/** `plenum promote` and `plenum compare`: their options and help texts. */
import { Argument, Option } from 'commander'
import type { CommandSpec } from '../../../terminal/command.ts'

const commands = () => import('./environments.ts')
const project = (): Option => new Option('--project <name>', 'only the entries of this project')

export const ENVIRONMENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: 'promote',
    summary: 'copy entries with their versions from one environment to another',
    description:
      'Shows a plan between two Vaults, asks, writes, and reads every version back. No value is shown or written to a file. What an environment overrides stays its own, and nothing is deleted. A second run finishes one that was cut off.',
    arguments: [new Argument('[id...]', 'entries to promote (default: all)')],
    options: [
      new Option('--from <environment>', 'the environment that is read').makeOptionMandatory(),
      new Option('--to <environment>', 'the environment that is written').makeOptionMandatory(),
      project(),
      new Option('--newest', 'only the newest version of each entry'),
      new Option('--overwrite', 'also replace values that the target has of its own'),
      new Option('--dry-run', 'only show the plan; exit status 3 if it has changes'),
      new Option('--all', 'show every line of a long plan'),
      new Option('-y, --yes', 'do not ask'),
    ],
    examples: ['plenum promote --from dev --to prod', 'plenum promote --from staging --to prod --newest warehouse'],
    run: async (options, screen, ids = []) => (await commands()).promoteCommand([ids].flat(), options, screen),
  },
  {
    name: 'compare',
    summary: 'what is missing in an environment, and which secrets several of them share',
    description:
      'Compares the newest versions by keyed digests, and shows no value. Exit status 1 if an entry is missing somewhere, or a secret is the same in two environments.',
    arguments: [new Argument('<environment...>', 'two or more environments of plenum.yaml')],
    options: [project(), new Option('--all', 'also show the entries that are equal everywhere')],
    examples: ['plenum compare dev staging prod', 'plenum compare dev prod --project trading --json'],
    run: async (options, screen, names = []) => (await commands()).compareCommand([names].flat(), options, screen),
  },
]
