/** What the contract needs from a set-up, and the parts that the set-ups' drivers share. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { run } from '../../../src/base/system/run.ts'
import { PLENUM_IN_SHELL, type Ran } from '../../support/plenum.helper.ts'
import { startSealableVault } from '../../support/sealable-vault.helper.ts'
import type { Outside } from './outside.helper.ts'
import type { SwitchOver } from './switch-over.helper.ts'

export interface SetUp {
  /** Its column in docs/reference/compatibility.md. */
  readonly name: string
  /** True where Airflow runs on the laptop itself, so that there is no other Airflow to switch over. */
  readonly isLaptop?: boolean
  readonly isAirflow2?: boolean
  /** True if the entries belong to an isolated team, so that only its tasks get them. */
  readonly hasTeams?: boolean
  /** Creates a hub without entries. */
  prepare(this: void, later: Later): Promise<Driver>
}

/** Registers work for the end of the contract. The last one runs first. */
export type Later = (cleanUp: () => unknown) => void

export interface Driver {
  readonly outside: Outside
  /** Runs a script in the hub's folder, where `plenum` addresses the environment that Airflow reads. */
  readonly shell: Shell
  /** Set if Airflow is already running, without Plenum and with `OWN_ENVIRONMENT`. */
  readonly switchOver?: SwitchOver
  /** Connects Airflow to the filled hub, and starts it. */
  launch(): Promise<unknown>
  /** Returns when the old processes have ended. The new ones may still be waiting for Vault. */
  restart(): Promise<unknown>
  apiAddress(): Promise<string>
  beginOutage(): Promise<unknown>
  endOutage(): Promise<unknown>
  /** The recent output of Airflow's processes, for the message of a failure. */
  logs(): Promise<string>
  readonly databases: Outside['databases']
  readonly verifyFlags?: string
  /** True if each task starts a new Airflow, which reads its environment variables anew, or exits if it cannot. */
  readonly hasTaskPods?: boolean
  /** Takes the guide's steps after `airflow_writes` was applied. On a laptop, saving is on from the start. */
  deliverWriter?(): Promise<unknown>
  /** For an Airflow that `verify` cannot reach: has it report its lookups now. */
  report?(): Promise<unknown>
}

export type Shell = (script: string) => Promise<Ran>

export async function succeed(shell: Shell, script: string): Promise<string> {
  const { status, stdout, stderr } = await shell(script)
  expect(status, `${script}\n${stdout}${stderr}`).toBe(0)
  return stdout.trim()
}

/** A new folder for a hub, with a shell in which `plenum` gets `flags`. `env` can be added to. */
export function newHub(later: Later, flags = '') {
  const home = mkdtempSync(join(tmpdir(), 'plenum-contract-'))
  later(() => rmSync(home, { recursive: true }))
  const cwd = join(home, 'quay')
  mkdirSync(cwd)
  const env: Record<string, string> = { HOME: home, PATH: process.env['PATH'] }
  const shell: Shell = (script) =>
    run('sh', ['-ec', `plenum() { ${PLENUM_IN_SHELL} ${flags} "$@"; }\n${script}`], { cwd, env, stderr: 'pipe' })
  return { home, cwd, env, shell }
}

/** A hub with an external Vault, which listens at `host`. Its environment is called `prod`. */
export async function newProductionHub(later: Later, server: 'vault' | 'openbao', host: string) {
  const hub = newHub(later, '-e prod --trust')
  const vault = await startSealableVault(server, hub.home, host)
  later(vault.stop)
  Object.assign(hub.env, { VAULT_ADDR: vault.address, VAULT_TOKEN: vault.token })
  await succeed(hub.shell, put('vault.pem', vault.certificate))
  return { ...hub, vault }
}

/** The plenum.yaml of such a hub. */
export const emptyHub = (address: string, airflow = {}) => ({
  version: 1,
  hub: 'quay',
  airflow: { version: '3.4', provider: '4.8', backend: 'plenum', ...airflow },
  environments: { prod: { vault: { address, ca_cert: 'vault.pem' } } },
  projects: { main: { connections: {} } },
})

/** A command that writes a file. */
export const put = (path: string, text: string): string => `cat >${path} <<'END_OF_FILE'\n${text}\nEND_OF_FILE\n`

const source = (name: string) => readFileSync(join(import.meta.dirname, name), 'utf8')

/** Writes the DAGs, and the class of the second DAG bundle, into an Airflow's home. */
export const putCode = (home: string): string =>
  `mkdir -p ${home}/dags ${home}/plugins
${put(`${home}/dags/contract.py`, source('dags.py'))}${put(`${home}/plugins/repo_bundle.py`, source('repo_bundle.py'))}`

/** Lists the variables of the DAG's callback, where no adoption reads that code. */
export const LIST_VARIABLES = 'for id in webhook_url path text; do plenum add alert variable:chat_$id; done'

/** The entries of the alerts, as an Airflow without Plenum has them. */
export function alertEntries({ host, ports }: Outside): Record<string, string> {
  const extra = { disable_tls: true, disable_ssl: true }
  return {
    AIRFLOW_CONN_PAGER: `http://bell:canary-pager-4711@${host}:${ports.http}`,
    AIRFLOW_VAR_CHAT_WEBHOOK_URL: `http://${host}:${ports.http}`,
    AIRFLOW_CONN_SMTP_DEFAULT: JSON.stringify({
      conn_type: 'smtp',
      host,
      port: ports.smtp,
      password: 'canary-mail-4711',
      extra,
    }),
  }
}

/** Lines that Compose and systemd both read as they are. */
export const envFile = (variables: Record<string, string>): string =>
  Object.entries(variables)
    .map(([name, value]) => `${name}='${value}'`)
    .join('\n')

export const databaseUrl = ({ host, ports }: Outside): string =>
  `postgresql+psycopg2://airflow:airflow@${host}:${ports.postgres}/airflow`

const BUNDLES = [
  { name: 'dags-folder', classpath: 'airflow.dag_processing.bundles.local.LocalDagBundle', kwargs: {} },
  { name: 'repo', classpath: 'repo_bundle.RepoBundle', kwargs: {} },
]

/** Airflow's own settings. A driver sets none of Plenum's that its guide does not name. */
export const SETTINGS: Record<string, string> = {
  AIRFLOW__CORE__LOAD_EXAMPLES: 'false',
  AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'true',
  AIRFLOW__DAG_PROCESSOR__DAG_BUNDLE_CONFIG_LIST: JSON.stringify(BUNDLES),
  // The rest saves time, or lets Airflow run on two busy cores.
  AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '300',
  AIRFLOW__CORE__PARALLELISM: '1',
  AIRFLOW__DAG_PROCESSOR__DAG_FILE_PROCESSOR_TIMEOUT: '300',
  AIRFLOW__DAG_PROCESSOR__PARSING_PROCESSES: '1',
  AIRFLOW__WORKERS__EXECUTION_API_TIMEOUT: '120',
}
