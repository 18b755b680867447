/** The options of `plenum up`, `down`, `run`, `plan`, `apply`, `verify` and `airflow`. */
import { type Period, PERIODS } from '../../../core/schedule/periods.ts'
import { parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import {
  ACCEPT_VAULT,
  DRY_RUN,
  KUBECTL,
  NO_AIRFLOW,
  RELEASE,
  STRICT_LOOKUPS,
  YES,
} from '../../../terminal/shared-options.ts'

const PORT = {
  '--port <port>': {
    help: 'port of the local Vault (default: its last port; at first, 8200 for the embedded server)',
    parse: parsePort,
  },
} as const
const OVERWRITE = {
  '--overwrite': 'overwrite values that were changed outside Plenum',
} as const
const AT_ONCE = {
  '--at-once': 'change team isolation in one step, even if running tasks lose access to secrets',
} as const
const HAND_OVER = {
  '--hand-over <id>': {
    help: 'move this entry and its history to a new team, even if the old team never declared it',
    repeat: true,
  },
} as const
const SARIF = { '--sarif <file>': 'also write the problems to a SARIF file' } as const
const PROJECT = {
  '--project <name>': 'read and change only this project; missing values in other projects are ignored',
} as const

export const UP_OPTIONS = {
  '--from <source>':
    'with a local Vault, take missing values from this environment, env file or other checkout, and offer those that differ',
  '--switch': "make this folder's containers read the selected environment, and restart Airflow's",
  ...ACCEPT_VAULT,
  ...PORT,
  '--detach': 'run in the background; `plenum down` stops it (default in a terminal and with --from)',
  '--foreground': 'run the embedded server until Ctrl-C (default in a script)',
  ...YES,
  ...DRY_RUN,
  ...OVERWRITE,
  ...AT_ONCE,
  // Internal: `--detach` passes this option to the child process, so that the child sends its result to the parent.
  '--report-to-parent': { help: '', hidden: true },
} as const
export type UpFlags = Flags<typeof UP_OPTIONS>

export const RUN_OPTIONS = {
  '--project <name>': 'with `teams: apart`, the team whose entries Airflow reads',
} as const
export type RunFlags = Flags<typeof RUN_OPTIONS>

export const PLAN_OPTIONS = {
  '--exit-code': 'exit with status 3 if there are changes',
  ...SARIF,
  '--all': 'do not shorten long lists',
  ...OVERWRITE,
  ...PROJECT,
  ...AT_ONCE,
  ...HAND_OVER,
} as const
export type PlanFlags = Flags<typeof PLAN_OPTIONS>

export const APPLY_OPTIONS = {
  ...YES,
  '--dry-run': 'only show the plan, as `plenum plan` does',
  '--claim': "make this Vault the environment's, after a rename, a move or a restore from another environment",
  '--renamed-from <hub>': "take over the folders in Vault that belong to this hub's former name",
  ...OVERWRITE,
  '--all': 'do not shorten long lists',
  ...PROJECT,
  ...AT_ONCE,
  ...HAND_OVER,
} as const
export type ApplyFlags = Flags<typeof APPLY_OPTIONS>

export const VERIFY_OPTIONS = {
  '--airflow <python>':
    "repeat the lookups from this machine with this Python's VaultBackend, instead of asking Airflow",
  ...NO_AIRFLOW,
  ...STRICT_LOOKUPS,
  '--project <name>': "check only this project's entries and who can read them",
  ...KUBECTL,
  ...RELEASE,
  ...SARIF,
} as const
export type VerifyFlags = Flags<typeof VERIFY_OPTIONS>

export const AIRFLOW_CONFIG_OPTIONS = {
  '--project <name>': 'with `teams: apart`, the team to print settings for',
  '--for <process>': {
    help: 'with `teams: apart`, the process to print settings for',
    choices: ['worker', 'dag-processor', 'triggerer', 'api-server'],
  },
  ...RELEASE,
  '--executor <name>': "for helm: the chart's executor (default: CeleryExecutor)",
  '--container <name>': { help: 'for patch: a container that runs Airflow (default: airflow)', repeat: true },
  '--init-container <name>': { help: 'for patch: an init container that runs Airflow', repeat: true },
  '--setup': "for helm and patch: enable and configure Vault's auth method if it is not configured yet",
  '--overwrite': "with --setup: overwrite the auth method's configuration to repair it",
  ...YES,
  ...DRY_RUN,
  ...KUBECTL,
  '--vault-runs <where>': {
    help: 'with --setup: whether Vault runs inside or outside the cluster (default: inside if Vault has a .svc address)',
    choices: ['inside', 'outside'],
  },
  '--kubernetes-host <url>': 'with --setup: the Kubernetes API URL for Vault to use (default: from the kubeconfig)',
} as const
export type AirflowConfigFlags = Flags<typeof AIRFLOW_CONFIG_OPTIONS>

export const AIRFLOW_DAG_OPTIONS = {
  '--project <name>': "check only this project's entries, and those shared with it",
  '--every <period>': {
    help: 'how often the DAG runs (default: only when triggered)',
    choices: Object.keys(PERIODS) as Period[],
  },
} as const
export type AirflowDagFlags = Flags<typeof AIRFLOW_DAG_OPTIONS>
