/** The options of `plenum adopt`. */
import { InvalidArgumentError } from 'commander'
import type { Flags } from '../../../terminal/globals.ts'
import { KUBECTL, RELEASE } from '../../../terminal/shared-options.ts'
import type { AdoptStep } from '../survey.ts'

const STEPS = ['secrets', 'database', 'wiring', 'code', 'proof'] as const
function parseStep(text: string, earlier: readonly AdoptStep[] = []): readonly AdoptStep[] {
  const step = STEPS.find((one) => one === text)
  if (step !== undefined) return [...earlier, step]
  throw new InvalidArgumentError(`The steps are ${STEPS.join(', ')}.`)
}

export const ADOPT_OPTIONS = {
  '--dry-run': 'only show the diff; exit status 3 if there are changes',
  '-y, --yes': "do not ask, not even before it connects to the project's servers or runs its _cmd settings",
  '--all': 'show the diff, and every line of long lists',
  '-f, --file <file>': {
    help: 'the compose files or chart values that start Airflow (default: search for them)',
    repeat: true,
  },
  '--allow-dirty': 'also with changes that are not committed',
  '--skip <step>': { help: `leave out a step: ${STEPS.join(', ')}`, parse: parseStep },
  '--vault <kind>': {
    help: 'what containers read (default: service in place of a dev server)',
    choices: ['service', 'embedded'],
  },
  '--listen <host:port>': 'where that Vault listens on this machine',
  '--vault-address <url>': 'for a chart: add this Vault to plenum.yaml, as the environment of -e',
  '--airflow-address <url>': 'for a chart: the address of that Vault for pods',
  '--login <method>': {
    help: 'how pods log in (default: kubernetes with --vault-address, else what plenum.yaml says)',
    choices: ['kubernetes', 'approle'],
  },
  '--teams <mode>': { help: 'for a chart and a new plenum.yaml: workers and a role for each team', choices: ['apart'] },
  ...RELEASE,
  ...KUBECTL,
  '--wired': { help: "Airflow reads this hub's Vault already: leave its settings", conflicts: ['vault', 'listen'] },
  '--except <pattern>': { help: 'leave these ids where they are', repeat: true },
  '--prefer <source>': 'the source that is right where two differ',
  '--overwrite': 'also replace other values that Vault has',
  '--airflow-version <version>': 'where no file tells it',
  '--provider <version>': "the HashiCorp provider that Airflow's image has already",
  '--airflow <python>': 'load the DAGs with this Python (default: the active venv, if it has Airflow)',
  '--undo': {
    help: 'put back all files that adopt changed',
    conflicts: ['skip', 'vault', 'listen', 'wired', 'except'],
  },
} as const
export type AdoptFlags = Flags<typeof ADOPT_OPTIONS>
