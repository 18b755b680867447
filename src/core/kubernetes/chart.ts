/** Facts about Airflow's official Helm chart: its service accounts, and the variables that it sets by itself. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { valueAt } from '../../hub/value.ts'

/** What Helm reads for one release. */
export interface Release {
  readonly name: string
  /** The merged values, without the chart's defaults. */
  readonly values: Json
  readonly airflowVersion: string
}

/** The options that the chart gives to every container as a variable, which Airflow prefers to the one in Vault. */
export const BUILT_IN_OPTIONS: readonly string[] = [
  'core.fernet_key',
  'database.sql_alchemy_conn',
  'api.secret_key',
  'api_auth.jwt_secret',
  'webserver.secret_key',
  'celery.result_backend',
  'celery.broker_url',
  'elasticsearch.host',
  'opensearch.host',
]

/** The first versions of the chart that have what Plenum writes. */
export const CHART_VERSIONS = { volumes: '1.9.0', workerSets: '1.19.0' } as const

/** Has one switch for each of those variables. */
export const SWITCHES = 'enableBuiltInSecretEnvVars'

/** `AIRFLOW__CORE__FERNET_KEY` for `core.fernet_key`. */
export function variableOfOption(option: string): string {
  return `AIRFLOW__${option.replace('.', '__').toUpperCase()}`
}

/** Those of `options` that a variable of the chart hides. */
export function hiddenOptions(options: Iterable<string>, values: Json): string[] {
  return [...options].filter(
    (option) => BUILT_IN_OPTIONS.includes(option) && valueAt(values, [SWITCHES, variableOfOption(option)]) !== false,
  )
}

export function executorOf(values: Json): string {
  return textAt(values, ['executor']) ?? 'CeleryExecutor'
}

/** Whether the pods of tasks are made from another template than the chart's, which has the global volumes. */
export function hasOwnPodTemplate(values: Json): boolean {
  const named = JSON.stringify([valueAt(values, ['config']), valueAt(values, ['env'])])
  const files = [...named.matchAll(/pod_template_file"(?:,"value")?:"((?:[^"\\]|\\.)+)/gi)].map(([, file = '']) => file)
  const isOwnFile = files.some(
    (file) => !/airflow_pod_template_file|^\/opt\/airflow\/pod_templates\/pod_template_file\.yaml$/.test(file),
  )
  const text = textAt(values, ['podTemplate'])
  return (
    executorOf(values).includes('Kubernetes') &&
    (isOwnFile || (text !== undefined && !text.includes('.Values.volumes')))
  )
}

export function workerSets(values: Json): readonly Json[] {
  const sets = valueAt(values, ['workers', 'celery', 'sets'])
  return Array.isArray(sets) ? (sets as readonly Json[]) : []
}

/** The start of the names of all accounts. */
export function accountPrefix({ name, values }: Pick<Release, 'name' | 'values'>): string {
  const chart = textAt(values, ['nameOverride']) ?? 'airflow'
  const whole = textAt(values, ['fullnameOverride']) ?? (name.includes(chart) ? name : `${name}-${chart}`)
  return whole.slice(0, 63).replace(/-$/, '')
}

/** The accounts of the pods that run Airflow. `teamSets` names the worker sets to leave out. */
export function centralAccounts(release: Release, teamSets: readonly string[]): string[] {
  const { values, airflowVersion } = release
  const isOld = airflowVersion.startsWith('2')
  const hasWorkers = /Celery|Kubernetes/.test(executorOf(values))
  const isOn = (key: string, usual: boolean): boolean => (valueAt(values, [key, 'enabled']) ?? usual) === true
  /** By their keys in the values: whether the chart has them by default. */
  const components = {
    [isOld ? 'webserver' : 'apiServer']: true,
    scheduler: true,
    dagProcessor: !isOld,
    triggerer: true,
    flower: false,
    migrateDatabaseJob: true,
    createUserJob: true,
    cleanup: false,
    databaseCleanup: false,
  }
  const at = (...keys: string[]): Json | undefined => valueAt(values, [...keys, 'serviceAccount'])
  const account = (suffix: string, ...layers: (Json | undefined)[]): string => {
    const field = (key: string): Json | undefined =>
      layers.map((one) => valueAt(one, [key])).find((it) => it !== undefined && it !== null)
    const name = field('name')
    if (typeof name === 'string' && name !== '') return name
    return field('create') === false ? 'default' : `${accountPrefix(release)}-${suffix}`
  }
  const celery = [at('workers', 'celery'), at('workers')]
  const sets = workerSets(values).flatMap((set) => {
    const name = textAt(set, ['name'])
    if (name === undefined || teamSets.includes(name)) return []
    return account(`worker-${name}`, valueAt(set, ['serviceAccount']), ...celery)
  })
  const accounts = [
    ...Object.entries(components).flatMap(([key, usual]) =>
      isOn(key, usual) ? account(key.replaceAll(/[A-Z]/g, '-$&').toLowerCase(), at(key)) : [],
    ),
    ...(hasWorkers ? [account('worker', ...celery), ...sets] : []),
  ]
  return [...new Set(accounts)]
}

export function textAt(values: Json | undefined, keys: readonly string[]): string | undefined {
  const value = valueAt(values, keys)
  return typeof value === 'string' && value !== '' ? value : undefined
}
