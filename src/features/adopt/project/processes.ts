/** Models a project's Airflow processes with the pending file edits applied, so that their lookups can be simulated. */
import { type BackendSetting, backendSettings } from '../model/chart/chart-backend.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { formatOf, settingsIn } from '../model/settings.ts'
import { type HubVaultLocation, KWARGS, leadsToHub } from '../model/wiring.ts'
import { isVaultBackend, PLENUM_BACKEND } from '../../../airflow/settings.ts'
import { type AirflowProcess, caselessKey, type Store, storeOf } from '../../../sources/clean-up/index.ts'
import { NotEditable, parseDotenv } from '../../../hub/index.ts'
import type { Named } from '../../../hub/spellings.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { decodeText, readHelm } from '../../../sources/read/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Project } from './project.ts'

export interface Stores {
  /** The entries in the hub's Vault. */
  readonly vault: Store
  /** Those that Plenum's backend also finds under another spelling. */
  readonly caseInsensitive?: readonly Named[] | undefined
  readonly place: HubVaultLocation | undefined
  /** The entries known to be in a secrets backend other than the hub's Vault. */
  readonly otherBackend: Store
  /** What `import backend` copied to Vault. Airflow got these values, even if the backend's settings are gone by now. */
  readonly fromBackend: Store
  readonly database: Store
  /** Whether Airflow uses the hub's Vault through settings that are not in the project's files. */
  readonly isWired: boolean
  /** Whether a release's generated values give its pods Plenum's backend. */
  readonly podsHaveBackend?: boolean | undefined
  /** The variables that each workload of a running release has. */
  readonly inPods?: ReadonlyMap<string, Environment> | undefined
}

export const NO_STORES: Stores = {
  vault: new Map(),
  place: undefined,
  otherBackend: new Map(),
  fromBackend: new Map(),
  database: new Map(),
  isWired: false,
}

export interface Process extends AirflowProcess {
  readonly readsHub: boolean
}

type Environment = AirflowProcess['environment']

export function processesOf(project: Project, stores: Stores): Process[] {
  if (project.deployment.kind === 'helm') return podsOfChart(project, stores)
  const all = project.hasContainers
    ? project.airflow()
    : [{ name: 'Airflow', runsDags: true, environment: plainEnvironment(project), envFiles: [] }]
  const configured = configuredSettings(project)
  const marked = markedIn(stores)
  return all.map(({ name, runsDags, environment, envFiles }) => {
    const given = (key: string): string | undefined => environment.get(key)?.reveal()
    const backend = given('AIRFLOW__SECRETS__BACKEND') ?? configured.get('AIRFLOW__SECRETS__BACKEND') ?? ''
    // The keyword arguments are in an env file that Plenum generates. That file may not exist yet, so it is recognised
    // by its path.
    const kwargs =
      envFiles.find((file) => leadsToHub(file, undefined)) ??
      given(KWARGS) ??
      given(`${KWARGS}_CMD`) ??
      configured.get(KWARGS) ??
      configured.get(`${KWARGS}_CMD`)
    const readsHub = stores.isWired || (isVaultBackend(backend) && leadsToHub(kwargs ?? '', stores.place))
    const other = oldBackend(stores, backend !== '')
    // `plenum run` gives Airflow the class that plenum.yaml chooses.
    const hasPlenumBackend = backend === PLENUM_BACKEND || (project.deployment.kind === 'elsewhere' && stores.isWired)
    return {
      name,
      runsDags,
      environment,
      readsHub,
      backend: readsHub ? stores.vault : other,
      caseInsensitive: readsHub && hasPlenumBackend ? marked : undefined,
      database: stores.database,
    }
  })
}

function markedIn({ caseInsensitive }: Stores): Map<string, string> {
  return new Map(caseInsensitive?.toReversed().map((one) => [caselessKey(one), one.id]))
}

/** Returns the options in the project's airflow.cfg, by the name of their environment variable. */
export function configuredSettings(project: Project): Map<string, string> {
  const configured = new Map<string, string>()
  for (const path of project.settings.filter((one) => formatOf(one) === 'cfg'))
    project.draft.attempt(path, () => {
      for (const [name, value] of settingsIn(project.draft, path)) if (value !== '') configured.set(name, value)
    })
  return configured
}

function oldBackend({ otherBackend, fromBackend }: Stores, isConfigured: boolean): Store {
  return isConfigured ? new Map([...otherBackend, ...fromBackend]) : fromBackend
}

/**
 * Models a Helm release as two processes: one for the workers, and one for the other components, which may have
 * different settings.
 */
function podsOfChart(project: Project, stores: Stores): Process[] {
  const { draft, deployment } = project
  const reading = readHelm(
    deployment.files.map((path) => project.draftedFile(path)),
    project.valuesLayers(),
  )
  const { found, findings, environment = new Map<string, Sensitive<string>>() } = reading
  let settings: BackendSetting[] = []
  try {
    settings = backendSettings(chartValues(draft, deployment))
  } catch (error) {
    // The error is reported later, when the chart is connected to Vault.
    if (!(error instanceof NotEditable)) throw error
  }
  const readsHub =
    stores.isWired || (settings.length > 0 && settings.every(({ value }) => leadsToHub(value, stores.place)))
  const backend = readsHub ? stores.vault : oldBackend(stores, settings.length > 0)
  // The User-Community chart writes its lists of connections and variables to the database.
  const database = new Map([...storeOf(found.filter((one) => one.environmentName === undefined)), ...stores.database])
  const caseInsensitive = readsHub && stores.podsHaveBackend === true ? markedIn(stores) : undefined
  const pods = { name: 'the release', runsDags: true, environment, readsHub, backend, database, caseInsensitive }
  const differing = findings.flatMap(({ code, id = '' }) =>
    code === 'import-helm-differs' && !id.startsWith('AIRFLOW__') ? id : [],
  )
  const other = new Map([...environment, ...differing.map((name) => [name, sensitive('other://value')] as const)])
  const deployed = overridesInCluster(project, stores).map(([name, more]) => ({
    ...pods,
    name,
    environment: new Map([...environment, ...more]),
  }))
  return [
    ...(deployed.length > 1 ? deployed : [{ ...pods, ...deployed[0], name: pods.name }]),
    ...(differing.length === 0 ? [] : [{ ...pods, name: 'another component', environment: other }]),
  ]
}

/** Returns each distinct set of variables that workloads get from outside the files: from Secrets, or from `--set`. */
function overridesInCluster(project: Project, { inPods }: Stores): [workload: string, Environment][] {
  if (inPods === undefined) return []
  const { environment } = readHelm(
    project.deployment.files.map((path) => project.originalFile(path)),
    project.valuesLayers(),
  )
  const distinct = [...inPods].map(([workload, all]): [string, [string, Environment]] => {
    const own = [...all].filter(
      ([name, value]) => objectOfName(name) && environment?.get(name)?.reveal() !== value.reveal(),
    )
    return [JSON.stringify(own.map(([name, value]) => [name, value.reveal()])), [workload, new Map(own)]]
  })
  return [...new Map(distinct).values()]
}

/**
 * Returns Airflow's environment variables for a project that uses no containers. Assumes that the user loads the
 * project's env files and starts Airflow from this shell.
 */
export function plainEnvironment(project: Project): Environment {
  const files = project.settings.filter((path) => formatOf(path) === 'env').reverse()
  const inFiles = files.flatMap((path) => [...parseDotenv(decodeText(project.draftedFile(path)), project.env).values])
  const inShell = Object.entries(project.env.all()).filter(([name]) => /^AIRFLOW_(?:CONN|VAR)_/.test(name))
  return new Map<string, Sensitive<string>>([
    ...inFiles.map(([name, { value }]) => [name, value] as const),
    ...inShell.map(([name, value = '']) => [name, sensitive(value)] as const),
  ])
}
