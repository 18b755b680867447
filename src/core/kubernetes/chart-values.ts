/**
 * Computes the changes to make to the values of Airflow's official Helm chart. Pure.
 *
 * Release-wide settings go into `config`, and a team's settings go into the `env` of its worker set. The global `env`
 * is not used, because Helm 4 rejects a variable that is in both the global `env` and a component's `env`.
 */
import { objectName } from '../../airflow/index.ts'
import { BACKEND_VARIABLE } from '../../airflow/settings.ts'
import { isSameJson, type Json } from '../../base/sensitive/index.ts'
import { isMapping, type Mapping, valueAt } from '../../hub/value.ts'
import { AGENT, withSidecars } from './agent-sidecar.ts'
import { accountPrefix, executorOf, type Release, textAt, type ValueChange, workerSets } from './chart.ts'
import { chartCa } from './chart-ca.ts'
import { generatedChanges } from './generated-values.ts'
import { commonFolder, type PodSetup, TEAM_VOLUME, teamFolder, type TeamPods, VOLUME } from './pod-setup.ts'
import { type RoutedTeam, routesIn, teamEnv, withTeamPolicy } from './team-policy.ts'
import { queueSettings } from './worker-queue.ts'

export type { ValueChange }

export const LOCAL_SETTINGS = 'airflowLocalSettings'
const SETS = ['workers', 'celery', 'sets']

export function chartChanges(setup: PodSetup, release: Release): ValueChange[] {
  const { values } = release
  const { volumes, mounts } = commonFolder(setup, chartCa(setup.ca, values).source)
  const teams = setup.teams.map((team) => routed(team, release))
  const code = textAt(values, [LOCAL_SETTINGS])
  const policy = withTeamPolicy(code ?? '', teams, executorOf(values).includes('Kubernetes'))
  const list = (key: string, items: readonly Json[]): ValueChange => ({
    keys: [key],
    value: withItems(valueAt(values, [key]), items, (name) => name === VOLUME),
  })
  const changes: ValueChange[] = [
    // Remove settings left over from a different login method, which Airflow might use instead of the new ones.
    ...['backend_kwargs', 'backend_kwargs_cmd']
      .filter((key) => !setup.central.settings.some((one) => one.key === key))
      .map((key) => ({ keys: ['config', 'secrets', key], value: undefined })),
    // Tasks would prefer a release-wide `[workers]` backend to their team's settings.
    ...(teams.length === 0 ? [] : ['', '_kwargs', '_kwargs_cmd']).flatMap((suffix) => {
      const keys = ['config', 'workers', `secrets_backend${suffix}`]
      return textAt(values, keys) === undefined ? [] : { keys, value: undefined }
    }),
    ...generatedChanges(setup, values),
    list('volumes', volumes),
    list('volumeMounts', mounts),
    ...(teams.length + workerSets(values).length === 0 ? [] : [{ keys: SETS, value: withTeamSets(values, teams) }]),
    ...(policy === (code ?? '') ? [] : [{ keys: [LOCAL_SETTINGS], value: policy === '' ? undefined : policy }]),
  ]
  const sidecars = new Map(teams.map(({ queue, sidecar }) => [setNameOf(queue, values), sidecar]))
  return withSidecars(changes, release, setup.central.sidecar, sidecars).filter(
    ({ keys, value }) => !isSameJson(valueAt(values, keys), value),
  )
}

/** Returns the name of the worker set for a queue. An existing set for that queue keeps its name. */
export function setNameOf(queue: string, values: Json): string {
  const own = workerSets(values).find((set) => textAt(set, ['queue']) === queue)
  return textAt(own, ['name']) ?? objectName(queue)
}

/**
 * Returns the service account of a team's worker set. The team needs a dedicated account, so this never falls back to
 * the account that all workers inherit.
 */
export function teamAccount(queue: string, release: Pick<Release, 'name' | 'values'>): string {
  const name = setNameOf(queue, release.values)
  const set = workerSets(release.values).find((one) => textAt(one, ['name']) === name)
  return textAt(set, ['serviceAccount', 'name']) ?? `${accountPrefix(release)}-worker-${name}`
}

export function routed(team: TeamPods, release: Pick<Release, 'name' | 'values'>): RoutedTeam {
  return { ...team, account: team.account ?? teamAccount(team.queue, release) }
}

/**
 * Returns the worker sets to keep. Drops the set of any team that no longer needs dedicated workers. That happens when
 * the team's Vault role is removed or has no entries left to read.
 */
export function currentSets(values: Json, queues: readonly string[]): Json[] {
  const routes = routesIn(textAt(values, [LOCAL_SETTINGS]) ?? '')
  const isOfTeam = (set: Json): boolean =>
    routes.some(({ queue }) => queue === textAt(set, ['queue'])) ||
    [valueAt(set, ['waitForMigrations', 'env']) ?? []]
      .flat()
      .some(
        (item: Json) =>
          BACKEND_VARIABLE.test(textAt(item, ['name']) ?? '') && /\/run\/plenum/.test(textAt(item, ['value']) ?? ''),
      )
  return workerSets(values).filter((set) => !isOfTeam(set) || queues.includes(textAt(set, ['queue']) ?? ''))
}

function withTeamSets(values: Json, teams: readonly RoutedTeam[]): Json[] {
  const byName = new Map(teams.map((team) => [setNameOf(team.queue, values), team]))
  const sets = currentSets(
    values,
    teams.map(({ queue }) => queue),
  ).map((set) => {
    const name = textAt(set, ['name']) ?? ''
    const team = byName.get(name)
    byName.delete(name)
    return team === undefined || !isMapping(set) ? set : teamSet(set, team, values)
  })
  return [...sets, ...[...byName].map(([name, team]) => teamSet({ name }, team, values))]
}

/** Returns a team's worker set. A list in a set replaces the inherited list, so the inherited items are repeated. */
function teamSet(set: Mapping, team: RoutedTeam, values: Json): Json {
  const own = (key: string): Mapping => (isMapping(set[key]) ? set[key] : {})
  const serviceAccount = { create: true, ...own('serviceAccount'), name: team.account }
  // Without Celery, the set starts no workers. It only makes the chart create the team's service account.
  if (!executorOf(values).includes('Celery')) return { ...withoutSettings(set), queue: team.queue, serviceAccount }
  const current = (...keys: string[]): Json | undefined =>
    [set, valueAt(values, ['workers', 'celery']), valueAt(values, ['workers'])]
      .map((layer) => valueAt(layer, keys))
      .find((one) => Array.isArray(one) && one.length > 0)
  const env = (...keys: string[]): Json =>
    withItems(current(...keys), teamEnv(team), (name) => BACKEND_VARIABLE.test(name)) ?? []
  const { volumes, mounts } = teamFolder(team)
  const extras = Object.entries({ extraVolumes: volumes, extraVolumeMounts: mounts }).flatMap(([key, items]) =>
    items.length === 0 && set[key] === undefined
      ? []
      : [[key, withItems(current(key), items, (name) => name === TEAM_VOLUME) ?? []] as const],
  )
  return {
    ...set,
    queue: team.queue,
    ...queueSettings(set, values, team.queue),
    serviceAccount,
    env: env('env'),
    // The init container does not get the set's `env`.
    waitForMigrations: { ...own('waitForMigrations'), env: env('waitForMigrations', 'env') },
    ...Object.fromEntries(extras),
  }
}

/**
 * Replaces Plenum's items in a list. If those items are already correct, returns the list unchanged to preserve its
 * order.
 */
function withItems(list: Json | undefined, items: readonly Json[], isOwn: (name: string) => boolean): Json | undefined {
  const all = Array.isArray(list) ? (list as readonly Json[]) : []
  const isOld = (item: Json): boolean => isOwn(textAt(item, ['name']) ?? '')
  return isSameJson(all.filter(isOld), items) ? list : [...all.filter((item) => !isOld(item)), ...items]
}

/** Removes Plenum's items from the lists of a worker set, and the keys that had nothing else. */
function withoutSettings(set: Mapping): Mapping {
  const isOwn = (name = ''): boolean => BACKEND_VARIABLE.test(name) || [TEAM_VOLUME, AGENT].includes(name)
  const pairs = Object.entries(set).flatMap(([key, value]): [string, Json][] => {
    if (typeof value !== 'object' || value === null) return [[key, value]]
    const rest = isMapping(value) ? withoutSettings(value) : value.filter((item) => !isOwn(textAt(item, ['name'])))
    return Object.keys(rest).length === 0 && Object.keys(value).length > 0 ? [] : [[key, rest]]
  })
  return Object.fromEntries(pairs)
}
