/** The options of `plenum adopt`. */
import { InvalidArgumentError } from 'commander'
import type { Flags } from '../../../terminal/globals.ts'
import { KUBECTL, RELEASE, ACCEPT_VAULT } from '../../../terminal/shared-options.ts'
import type { AdoptStep } from '../survey/survey.ts'

const STEPS = ['secrets', 'database', 'wiring', 'code', 'proof'] as const
function parseStep(text: string, earlier: readonly AdoptStep[] = []): readonly AdoptStep[] {
  const step = STEPS.find((one) => one === text)
  if (step !== undefined) return [...earlier, step]
  throw new InvalidArgumentError(`Valid steps: ${STEPS.join(', ')}.`)
}

export const ADOPT_OPTIONS = {
  '--dry-run': 'only show the diff; exit with status 3 if there are changes',
  '-y, --yes':
    "skip all prompts; lets Plenum connect to the project's servers and run the commands in Airflow's _cmd settings",
  '--all': 'show the diff, and do not truncate long lists',
  '-f, --file <file>': {
    help: 'compose files or chart values files that start Airflow (default: auto-detect)',
    repeat: true,
  },
  '--airflow-service <name>': {
    help: 'a compose service that runs Airflow; repeat it for each one (default: auto-detect)',
    repeat: true,
  },
  '--allow-dirty': 'run even if there are uncommitted changes',
  '--skip <step>': { help: `skip a step: ${STEPS.join(', ')}`, parse: parseStep },
  '--vault-address <url>':
    'for a chart, or an Airflow that already reads this Vault: add it as the environment named by -e',
  '--airflow-address <url>': 'the address at which Airflow reaches Vault, if it differs from --vault-address',
  '--login <method>': {
    help: 'how Airflow logs in (default: its own login if it has one, kubernetes with --vault-address, otherwise as in plenum.yaml)',
    choices: ['kubernetes', 'approle'],
  },
  '--teams <mode>': {
    help: 'for a chart with a new plenum.yaml: give each team its own workers and role',
    choices: ['apart'],
  },
  ...RELEASE,
  ...KUBECTL,
  '--wired': "Airflow already uses this hub's Vault: leave its settings unchanged",
  '--except <pattern>': {
    help: 'keep the entries, variables or key files that match this pattern in place, in later runs too',
    repeat: true,
  },
  '--prefer <source>': 'the source to use when two sources have different values',
  '--overwrite': { help: "overwrite values in Vault that differ from the project's", conflicts: ['acceptVault'] },
  '--accept-vault [names]': {
    ...ACCEPT_VAULT['--accept-vault [names]'],
    help: 'for a chart: connect the pods even if they then get other values: all, or these, separated by commas',
  },
  '--remove-rows':
    'delete the old rows also with an external Vault, or before Airflow 3.3; recreates running compose services (not implied by --yes)',
  '--remove-old':
    'for a chart: remove the old values and database rows, if the running pods read from Vault; uses kubectl (not implied by --yes)',
  '--airflow-version <version>': "the Airflow version, if the project's files do not specify it",
  '--provider <version>': "version of the HashiCorp provider already installed in Airflow's image",
  '--backend <kind>': {
    help: "set airflow.backend: `wheel` if you install Plenum's secrets backend yourself (`provider` gives tasks old values during an outage)",
    choices: ['plenum', 'wheel', 'provider'],
  },
  '--airflow <python>': 'load the DAGs with this Python (default: the active venv, if it has Airflow)',
  // Internal: `credentials join --compose` runs this as the clone's user.
  '--answer-join': { help: '', hidden: true },
  '--undo': {
    help: 'restore all files and rows that adopt changed',
    conflicts: ['skip', 'wired', 'except', 'removeRows', 'removeOld', 'airflowService', 'backend'],
  },
} as const
export type AdoptFlags = Flags<typeof ADOPT_OPTIONS>
