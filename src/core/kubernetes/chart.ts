/** Facts about Airflow's official Helm chart: its service accounts and its built-in environment variables. Pure. */
import { variableOfOption } from '../../airflow/option-variables.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { valueAt } from '../../hub/value.ts'

/** A Helm release of the chart, with its values. */
export interface Release {
  readonly name: string
  /** The merged values, without the chart's defaults. */
  readonly values: Json
  readonly airflowVersion: string
}

/** A key of the chart's values and its complete new value. `undefined` removes the key. */
export interface ValueChange {
  readonly keys: readonly string[]
  readonly value: Json | undefined
}

/**
 * The options that the chart sets as environment variables in every container. These variables take precedence over the
 * values in Vault.
 */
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

/** The minimum chart version for each feature that Plenum uses. */
export const CHART_VERSIONS = { volumes: '1.9.0', package: '1.15.0', workerSets: '1.19.0' } as const

/** An unknown version counts as new enough. */
export function isOlderChart(version: string | undefined, needed: string): boolean {
  return version !== undefined && version.localeCompare(needed, 'en', { numeric: true }) < 0
}

/** The chart value that turns each of the chart's built-in environment variables on or off. */
export const BUILT_IN_VARIABLES_KEY = 'enableBuiltInSecretEnvVars'

/** Returns the items of `options` that are overridden by one of the chart's built-in variables. */
export function hiddenOptions(options: Iterable<string>, values: Json): string[] {
  return [...options].filter(
    (option) =>
      BUILT_IN_OPTIONS.includes(option) &&
      valueAt(values, [BUILT_IN_VARIABLES_KEY, variableOfOption(option)]) !== false,
  )
}

export function executorOf(values: Json): string {
  return textAt(values, ['executor']) ?? 'CeleryExecutor'
}

/**
 * Checks whether task pods use a custom pod template. The chart adds its global volumes only to the default template.
 */
export function hasOwnPodTemplate(values: Json): boolean {
  const named = JSON.stringify([valueAt(values, ['config']), valueAt(values, ['env'])])
  const files = [...named.matchAll(/pod_template_file"(?:,"value")?:"((?:[^"\\]|\\.)+)/gi)].map(([, file = '']) => file)
  const isOwnFile = files.some(
    (file) => !/airflow_pod_template_file|^\/opt\/airflow\/pod_templates\/pod_template_file\.yaml$/.test(file),
  )
  const text = textAt(values, ['podTemplate'])
  return (
    executorOf(values).includes('Kubernetes') &&
    (isOwnFile || (text !== undefined && !(text.includes('.Values.volumes') && text.includes('.Values.volumeMounts'))))
  )
}

export function workerSets(values: Json): readonly Json[] {
  const sets = valueAt(values, ['workers', 'celery', 'sets'])
  return Array.isArray(sets) ? (sets as readonly Json[]) : []
}

/** Returns the prefix that the chart puts on the names of all service accounts. */
export function accountPrefix({ name, values }: Pick<Release, 'name' | 'values'>): string {
  const chart = textAt(values, ['nameOverride']) ?? 'airflow'
  const whole = textAt(values, ['fullnameOverride']) ?? (name.includes(chart) ? name : `${name}-${chart}`)
  return whole.slice(0, 63).replace(/-$/, '')
}

/** Returns the service accounts of the pods that run Airflow, excluding the worker sets listed in `teamSets`. */
export function centralAccounts(release: Release, teamSets: readonly string[]): string[] {
  const { values, airflowVersion } = release
  const isOld = airflowVersion.startsWith('2')
  const hasWorkers = /Celery|Kubernetes/.test(executorOf(values))
  // The older `webserver.defaultUser` takes precedence over `createUserJob`.
  const createsUser = valueAt(values, ['webserver', 'defaultUser', 'enabled'])
  const isOn = (key: string, usual: boolean): boolean =>
    ((key === 'createUserJob' ? createsUser : undefined) ?? valueAt(values, [key, 'enabled']) ?? usual) === true
  /** Maps each component's key in the chart values to whether the chart enables it by default. */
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
  const sets = workerSets(values).flatMap((set) => {
    const name = textAt(set, ['name'])
    if (name === undefined || teamSets.includes(name)) return []
    return accountIn([set, ...celeryLayers(values)], `worker-${name}`, release)
  })
  const accounts = [
    ...Object.entries(components).flatMap(([key, usual]) => (isOn(key, usual) ? accountOf(key, release) : [])),
    ...(hasWorkers ? [accountOf('workers', release), ...sets] : []),
    ...(executorOf(values).includes('Kubernetes') ? [taskPodAccount(release)] : []),
  ]
  return [...new Set(accounts)]
}

/** Returns the service account of the component that has `key` in the chart's values. */
export function accountOf(key: string, release: Release): string {
  if (key === 'workers') return accountIn(celeryLayers(release.values), 'worker', release)
  return accountIn([valueAt(release.values, [key])], key.replaceAll(/[A-Z]/g, '-$&').toLowerCase(), release)
}

/** Returns the service account in KubernetesExecutor's pod template. Since chart 1.21, it can be a separate one. */
export function taskPodAccount(release: Release): string {
  const own = valueAt(release.values, ['workers', 'kubernetes'])
  return typeof valueAt(own, ['serviceAccount', 'create']) === 'boolean'
    ? accountIn([own], 'worker-kubernetes', release)
    : accountOf('workers', release)
}

/** From chart 2.0 on, task pods always have an account of their own. A role admits it before the chart is upgraded. */
export function nextTaskPodAccounts(release: Release): string[] {
  const own = valueAt(release.values, ['workers', 'kubernetes'])
  return executorOf(release.values).includes('Kubernetes') ? [accountIn([own], 'worker-kubernetes', release)] : []
}

function celeryLayers(values: Json): (Json | undefined)[] {
  return [valueAt(values, ['workers', 'celery']), valueAt(values, ['workers'])]
}

function accountIn(layers: readonly (Json | undefined)[], suffix: string, release: Release): string {
  const field = (key: string): Json | undefined =>
    layers.map((one) => valueAt(one, ['serviceAccount', key])).find((it) => it !== undefined && it !== null)
  const name = field('name')
  if (typeof name === 'string' && name !== '') return name
  return field('create') === false ? 'default' : `${accountPrefix(release)}-${suffix}`
}

export function textAt(values: Json | undefined, keys: readonly string[]): string | undefined {
  const value = valueAt(values, keys)
  return typeof value === 'string' && value !== '' ? value : undefined
}
