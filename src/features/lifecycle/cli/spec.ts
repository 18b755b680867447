/** Defines `plenum up`, `down`, `run`, `plan`, `apply`, `verify` and `airflow`. */
import { defineCommand } from '../../../terminal/command.ts'
import {
  AIRFLOW_CONFIG_OPTIONS,
  AIRFLOW_DAG_OPTIONS,
  APPLY_OPTIONS,
  PLAN_OPTIONS,
  RUN_OPTIONS,
  UP_OPTIONS,
  VERIFY_OPTIONS,
} from './options.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

export const UP_COMMAND = defineCommand({
  name: 'up',
  summary: 'Start the local Vault and apply plenum.yaml',
  description:
    "Starts the embedded server or the OpenBao service, if the environment uses one. Fills in the values that a clone or worktree lacks, applies plenum.yaml, checks that Airflow can look up every entry, and writes Airflow's settings. The Vault keeps running until `plenum down`. In a script, the embedded server stays in the foreground unless you pass --detach or --from.",
  options: UP_OPTIONS,
  examples: ['plenum up', 'plenum up --from .env', 'plenum up --detach --port 8201', 'plenum up -e prod'],
  run: async (options, screen) => (await import('./up.ts')).up(options, screen),
})

export const DOWN_COMMAND = defineCommand({
  name: 'down',
  summary: 'Stop the local Vault',
  description:
    "Stops this environment's embedded server or OpenBao service. Its data remains on disk, encrypted. Run `plenum up` to start the server again.",
  options: DRY_RUN,
  examples: ['plenum down', 'plenum down -e staging'],
  run: async (options, screen) => (await import('./down.ts')).down(options, screen),
})

export const RUN_COMMAND = defineCommand({
  name: 'run',
  summary: 'Run Airflow or any command with the secrets backend',
  description:
    "Runs a command with the settings that make Airflow read connections and variables from Vault. With the embedded server or the OpenBao service, Plenum starts it if needed and applies plenum.yaml, but deletes no entries. With an external Vault, Plenum applies nothing. The command logs in with Airflow's credentials if this machine has them, and otherwise with yours. Exits with the command's status. To pass secrets to a service as environment variables, use `plenum exec`.",
  arguments: { '<command...>': 'the program and its arguments, after --' },
  options: RUN_OPTIONS,
  examples: [
    'plenum run -- airflow standalone',
    'plenum run -- airflow dags test my_dag',
    'plenum run -e staging -- pytest',
  ],
  run: async (options, screen, { command }) => (await import('./run.ts')).run(options, screen, command),
})

export const PLAN_COMMAND = defineCommand({
  name: 'plan',
  summary: 'Show what apply would change',
  description:
    'Compares plenum.yaml with Vault and lists what apply would do. Shows which fields change, but never their values. Also lists drift, undeclared entries, and values that Airflow ignores because Vault takes precedence.',
  options: PLAN_OPTIONS,
  examples: [
    'plenum plan',
    'plenum plan --project trading',
    'plenum plan --json | jq .changes',
    'plenum plan -e prod --exit-code',
  ],
  run: async (options, screen) => (await import('./plan.ts')).plan(options, screen),
})

export const APPLY_COMMAND = defineCommand({
  name: 'apply',
  summary: 'Apply plenum.yaml to Vault',
  description:
    'Shows the plan, asks for confirmation and applies the changes in parallel. Every write uses check-and-set, so concurrent changes are reported and not overwritten. Safe to interrupt and run again.',
  options: APPLY_OPTIONS,
  examples: ['plenum apply', 'plenum apply --yes', 'plenum apply --project trading', 'plenum apply -e prod'],
  run: async (options, screen) =>
    options.dryRun === true
      ? (await import('./plan.ts')).plan(options, screen)
      : (await import('./apply.ts')).apply(options, screen),
})

export const VERIFY_COMMAND = defineCommand({
  name: 'verify',
  summary: 'Check that Airflow can look up every declared entry',
  description:
    'Reads every declared entry from this machine, and checks that each role can read its own entries and nothing else. Then asks the running Airflow (see airflow_location) whether it gets the same values from Vault. With --kubectl, also checks the Helm release and its service accounts. Exits with status 1 if a check finds a problem.',
  options: VERIFY_OPTIONS,
  examples: ['plenum verify', 'plenum verify -e prod --kubectl', 'plenum verify --strict --trust'],
  run: async (options, screen) => (await import('./verify.ts')).verify(options, screen),
})

export const AIRFLOW_COMMAND = defineCommand({
  name: 'airflow',
  summary: 'Print the settings that connect Airflow to Vault',
  description: 'Commands for configuring and checking Airflow.',
  examples: ['plenum airflow config', 'plenum airflow dag'],
  commands: [
    defineCommand({
      name: 'config',
      summary: "Print Airflow's [secrets] settings",
      description:
        "Prints the settings that make Airflow read from this hub's Vault. No secret is printed: Airflow reads its secret ID from a separate file (mode 0600). For astro, mwaa and composer, writes the settings to a private file and prints the commands to load that file into the service.",
      arguments: {
        '[format]': {
          help: 'output format',
          choices: [
            'env',
            'cfg',
            'json',
            'compose',
            'helm',
            'patch',
            'pod',
            'pod-override',
            'astro',
            'mwaa',
            'composer',
          ],
          default: 'env',
        },
      },
      options: AIRFLOW_CONFIG_OPTIONS,
      examples: [
        'plenum airflow config',
        'plenum airflow config cfg',
        'plenum airflow config compose',
        'plenum airflow config helm -e prod',
        'plenum airflow config pod --project trading',
        'plenum airflow config mwaa -e prod',
      ],
      run: async (options, screen, { format }) =>
        (await import('./airflow-config.ts')).airflowConfig(options, screen, format),
    }),
    defineCommand({
      name: 'dag',
      summary: 'Print a DAG that checks that tasks read from Vault',
      description:
        "Prints a DAG that looks up every declared connection and variable, and fails if one does not come from Vault. Use it on Astro, Amazon MWAA and Cloud Composer, or for unattended checks. The DAG contains IDs but no secrets. With `teams: apart`, it has one task for each team, on that team's queue.",
      options: AIRFLOW_DAG_OPTIONS,
      examples: ['plenum airflow dag -e prod > dags/plenum_check.py', 'plenum airflow dag --every hour'],
      run: async (options, screen) => (await import('./airflow-dag.ts')).airflowDag(options, screen),
    }),
  ],
})
