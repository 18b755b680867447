/** `plenum adopt`: its options and help texts. */
import { Argument, InvalidArgumentError, Option } from 'commander'
import { several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const STEPS = ['secrets', 'database', 'wiring', 'code', 'proof']

function parseStep(step: string, earlier: readonly string[] = []): string[] {
  if (STEPS.includes(step)) return [...earlier, step]
  throw new InvalidArgumentError(`The steps are ${STEPS.join(', ')}.`)
}

export const ADOPT_COMMAND: CommandSpec = {
  name: 'adopt',
  summary: 'move an Airflow project to Vault: its secrets, its settings and its DAG code',
  description:
    'Shows what it will change, and asks. Then it imports the secrets into Vault, connects Airflow to it, and edits DAG code where that is safe. A value moves only if every lookup keeps its result. It ends with "Adopted.", or with "Not adopted:" and exit status 1. A second run changes nothing, and --undo puts all files back. In a clone of an adopted project, it sets up that machine.',
  arguments: [new Argument('[path]', "the project's folder (default: this one)")],
  options: [
    new Option('--dry-run', 'only show the diff; exit status 3 if there are changes'),
    new Option('-y, --yes', "do not ask, not even before Airflow's database is read or its _cmd settings run"),
    new Option('--all', 'show the diff, and every line of long lists'),
    several('-f, --file <compose-file>', 'the compose files that start Airflow (default: search for them)'),
    new Option('--allow-dirty', 'also with changes that are not committed'),
    new Option('--skip <step>', `leave out a step: ${STEPS.join(', ')}`).argParser(parseStep),
    new Option('--vault <kind>', 'what containers read (default: service in place of a dev server)').choices([
      'service',
      'embedded',
    ]),
    new Option('--listen <host:port>', 'where that Vault listens on this machine'),
    new Option('--wired', "Airflow reads this hub's Vault already: leave its settings").conflicts(['vault', 'listen']),
    several('--except <pattern>', 'leave these ids where they are'),
    new Option('--prefer <source>', 'the source that is right where two differ'),
    new Option('--overwrite', 'also replace other values that Vault has'),
    new Option('--airflow-version <version>', 'where no file tells it'),
    new Option('--provider <version>', "the HashiCorp provider that Airflow's image has already"),
    new Option('--airflow <python>', 'load the DAGs with this Python (default: the active venv, if it has Airflow)'),
    new Option('--undo', 'put back all files that adopt changed').conflicts([
      'skip',
      'vault',
      'listen',
      'wired',
      'except',
    ]),
  ],
  examples: ['plenum adopt --dry-run', 'plenum adopt ~/airflow --skip code', 'plenum adopt --undo'],
  run: async (options, screen, path) => (await import('./adopt.ts')).adoptCommand([path].flat()[0], options, screen),
}
