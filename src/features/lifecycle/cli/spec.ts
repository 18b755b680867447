/** Defines `plenum up`, `down`, `run`, `plan`, `apply`, `verify` and `airflow`. */
import { defineCommand } from '../../../terminal/command.ts'
import {
  AIRFLOW_CONFIG_OPTIONS,
  APPLY_OPTIONS,
  PLAN_OPTIONS,
  RUN_OPTIONS,
  UP_OPTIONS,
  VERIFY_OPTIONS,
} from './options.ts'

export const UP_COMMAND = defineCommand({
  name: 'up',
  summary: "Start the embedded server, apply and print Airflow's settings",
  description:
    'Brings a hub up: starts the embedded Vault server when the environment asks for one, applies plenum.yaml, checks every look-up as Airflow makes it, and writes the Airflow settings. Runs until Ctrl-C; the data stays.',
  options: UP_OPTIONS,
  examples: ['plenum up', 'plenum up --detach --port 8201', 'plenum up -e prod'],
  run: async (options, screen) => (await import('./up.ts')).up(options, screen),
})

export const DOWN_COMMAND = defineCommand({
  name: 'down',
  summary: 'Stop the embedded server',
  description: 'Stops the embedded server of this environment. Its data stays, encrypted; `plenum up` starts it again.',
  examples: ['plenum down', 'plenum down -e staging'],
  run: async (options, screen) => (await import('./down.ts')).down(options, screen),
})

export const RUN_COMMAND = defineCommand({
  name: 'run',
  summary: 'Run Airflow or any command with the secrets backend',
  description:
    "Runs a command with the settings that make Airflow read connections and variables from Vault. An embedded server is started if needed and gets plenum.yaml applied, except for deletions. Any other Vault is only read: with Airflow's role if this machine has its credentials, otherwise with your login. The exit status is the command's. To give a service its secrets as environment variables, use `plenum exec`.",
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
    'Compares plenum.yaml with Vault and lists what apply would do: which fields change, never their values. Also lists what drifted, what nobody declared, and what Vault hides from Airflow.',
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
    'Shows the plan, asks, and carries it out in parallel, with check-and-set on every write: what somebody else changed meanwhile is reported and not overwritten. Safe to interrupt and to run again.',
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
    "Logs in as Airflow's role and makes exactly VaultBackend's requests for every declared connection and variable; then checks that each project reads its own secrets and nothing else. With --kubectl, roles log in with short-lived tokens of their service accounts, and the workloads of the release are checked too. Exit 1 when anything fails.",
  options: VERIFY_OPTIONS,
  examples: ['plenum verify', 'plenum verify -e prod --kubectl', 'plenum verify --airflow ~/airflow/venv/bin/python'],
  run: async (options, screen) => (await import('./verify.ts')).verify(options, screen),
})

export const AIRFLOW_COMMAND = defineCommand({
  name: 'airflow',
  summary: 'Print the settings that connect Airflow to Vault',
  description: "Airflow's own settings.",
  examples: ['plenum airflow config'],
  commands: [
    defineCommand({
      name: 'config',
      summary: "Print Airflow's [secrets] settings",
      description:
        "Prints the settings that make Airflow read from this hub's Vault. The secret_id stays in a file of mode 0600 that the settings refer to; no secret is printed. For astro, mwaa and composer it writes the settings to a private file, and prints the commands that load it.",
      arguments: {
        '[format]': {
          help: 'how',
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
  ],
})
