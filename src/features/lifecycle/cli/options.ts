/** The options of `plenum up`, `down`, `run`, `plan`, `apply`, `verify` and `airflow`. */
import { parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { KUBECTL, RELEASE, YES } from '../../../terminal/shared-options.ts'

const PORT = {
  '--port <port>': {
    help: 'port of the embedded server (default: where Airflow knows it, else 8200)',
    parse: parsePort,
  },
} as const
const OVERWRITE = {
  '--overwrite': 'overwrite values that were changed outside Plenum',
} as const
const AT_ONCE = {
  '--at-once': 'change team isolation in one step, even if running tasks lose secrets',
} as const
const HAND_OVER = {
  '--hand-over <id>': {
    help: 'take this entry, with its history, from a team that has not given it up',
    repeat: true,
  },
} as const
const SARIF = { '--sarif <file>': 'also write the problems to a SARIF file' } as const
const PROJECT = {
  '--project <name>': 'only this project: others may lack values, and nothing of theirs is read or changed',
} as const

export const UP_OPTIONS = {
  ...PORT,
  '--detach': 'run in the background; `plenum down` stops it',
  ...YES,
  ...OVERWRITE,
  ...AT_ONCE,
  // `--detach` starts this command again with this option, so that the result goes to the parent process.
  '--report-to-parent': { help: '', hidden: true },
} as const
export type UpFlags = Flags<typeof UP_OPTIONS>

export const RUN_OPTIONS = {
  '--project <name>': 'with teams apart: the team whose entries Airflow reads',
} as const
export type RunFlags = Flags<typeof RUN_OPTIONS>

export const PLAN_OPTIONS = {
  '--exit-code': 'exit with status 3 if there are changes',
  ...SARIF,
  '--all': 'show every line of a long list',
  ...OVERWRITE,
  ...PROJECT,
  ...AT_ONCE,
  ...HAND_OVER,
} as const
export type PlanFlags = Flags<typeof PLAN_OPTIONS>

export const APPLY_OPTIONS = {
  ...YES,
  '--dry-run': 'only show the plan, as `plenum plan` does',
  ...OVERWRITE,
  '--all': 'show every line of a long list',
  ...PROJECT,
  ...AT_ONCE,
  ...HAND_OVER,
} as const
export type ApplyFlags = Flags<typeof APPLY_OPTIONS>

export const VERIFY_OPTIONS = {
  '--airflow <python>': 'also ask the real VaultBackend of this Python interpreter, and compare',
  '--project <name>': 'only what this project declares, and who may read it',
  ...KUBECTL,
  ...RELEASE,
  ...SARIF,
} as const
export type VerifyFlags = Flags<typeof VERIFY_OPTIONS>

export const AIRFLOW_CONFIG_OPTIONS = {
  '--project <name>': 'with teams apart: the settings of this team',
  '--for <process>': {
    help: 'with teams apart: the process that gets them',
    choices: ['worker', 'dag-processor', 'triggerer', 'api-server'],
  },
  ...RELEASE,
  '--executor <name>': "for helm: the chart's executor (default: CeleryExecutor)",
  '--container <name>': { help: 'for patch: a container that runs Airflow (default: airflow)', repeat: true },
  '--init-container <name>': { help: 'for patch: an init container that runs Airflow', repeat: true },
  '--setup': "for helm and patch: enable and configure Vault's auth method, if it has no configuration yet",
  '--reconfigure': "for the setup: REPLACE the auth method's configuration, to repair it",
  ...YES,
  ...KUBECTL,
  '--vault-runs <where>': {
    help: 'for the setup: inside or outside the cluster (default: inside if its address is a .svc name)',
    choices: ['inside', 'outside'],
  },
  '--kubernetes-host <url>': "for the setup: the cluster's API as Vault reaches it (default: from the kubeconfig)",
} as const
export type AirflowConfigFlags = Flags<typeof AIRFLOW_CONFIG_OPTIONS>
