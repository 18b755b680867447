/** Notes and remaining steps for the user after a chart's values have been connected to Vault. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { isSameJson, type Json } from '../../base/sensitive/index.ts'
import {
  hiddenOptions,
  type Release,
  BUILT_IN_VARIABLES_KEY,
  textAt,
  variableOfOption,
  workerSets,
} from '../../core/kubernetes/chart.ts'
import type { HubPods } from '../../core/kubernetes/hub-pods.ts'
import { SHARED_ONLY } from '../../core/kubernetes/team-policy.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import { HUB_FILE, type OpenHub } from '../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import { valueAt } from '../../hub/value.ts'
import { caselessKey } from '../../sources/clean-up/index.ts'
import { objectOfName } from '../../sources/dags/index.ts'
import { isSelected } from '../../sources/read/candidate.ts'
import type { ReleaseFacts } from './chart-release.ts'
import { type Code, refusedReader } from './model/chart-sharing.ts'
import { RERUN_ADOPT, inEnvironment, type Item, someOf } from './model/step.ts'

interface Wired {
  readonly hub: OpenHub
  readonly pods: HubPods
  readonly release: Release
  readonly facts: ReleaseFacts
  readonly code: Code
  readonly except: readonly string[]
  /** The project for entries that belong to no team. */
  readonly holding: string
}

export function chartSteps(wired: Wired): Item[] {
  return [...address(wired), ...options(wired), ...variables(wired), ...teams(wired), ...workerVariables(wired)]
}

function* address({ hub: { target } }: Wired): Generator<Item> {
  if (target.kind === 'remote' && target.airflowAddress === undefined && isLoopback(target.address))
    yield [
      'left',
      'wiring',
      `Pods cannot reach ${target.address}, so do not upgrade the release yet. Specify a Vault address that they can reach`,
      `${RERUN_ADOPT} --airflow-address URL`,
    ]
}

function* options({ hub: { hub }, release, facts }: Wired): Generator<Item> {
  for (const option of hiddenOptions(hub.airflow.options.keys(), release.values)) {
    const hidden = `Airflow ignores Vault's value for the option ${option}, because the chart sets ${variableOfOption(option)}`
    const off = `${BUILT_IN_VARIABLES_KEY}.${variableOfOption(option)} to false`
    const state = facts.options.get(option)
    if (state === undefined)
      yield [
        'notes',
        'wiring',
        `${hidden}. \`plenum adopt\` will set ${off} after confirming that the cluster and Vault have the same value`,
        `${RERUN_ADOPT} --kubectl`,
      ]
    else if (state === 'absent')
      yield [
        'notes',
        'wiring',
        `${hidden}. Plenum could not compare Vault's value with the release's value, because the release was not found in the cluster. If the release will use a new database, set ${off}`,
      ]
    else
      yield [
        'left',
        'wiring',
        `${hidden}. The cluster and Vault have different values. Store the cluster's value in ${hub.airflow.options.get(option)}. Then run \`plenum adopt\` again, which will set ${off}`,
        `${RERUN_ADOPT} --kubectl`,
      ]
  }
}

/**
 * Reports connections and variables that pods still receive as environment variables, including from Secrets that exist
 * only in the cluster.
 */
function* variables({ hub: open, release: { values }, facts, except, holding }: Wired): Generator<Item> {
  const { hub } = open
  const places = [['env'], ['secret'], ['extraEnv'], ['extraSecrets'], ['workers', 'env'], ['workers', 'celery', 'env']]
  const text = JSON.stringify(places.map((keys) => valueAt(values, keys))).replaceAll(/#.*?(?:\\n|")/g, '')
  const objects = [...new Set(text.match(/AIRFLOW_(?:CONN|VAR)_\w+/g))]
    .flatMap((name) => objectOfName(name) ?? [])
    .filter(({ kind, id }) => isSelected([id, id.toUpperCase()], kind, { only: [], except }))
  const entries = new Map(hub.entries.map((entry) => [caselessKey(entry), entry]))
  const idsOf = (matches: (entry: DeclaredEntry | undefined) => boolean): string[] =>
    objects.flatMap((one) => (matches(entries.get(caselessKey(one))) ? one.id : []))
  const hasOthers = /^[^#]*secretRef/m.test(textAt(values, ['extraEnvFrom']) ?? '')
  const unknown = [
    ...idsOf((entry) => entry === undefined),
    ...(hasOthers ? ['anything set through extraEnvFrom'] : []),
  ]
  if (unknown.length > 0)
    yield [
      'notes',
      'value',
      `Not in Vault: ${someOf(unknown)}. If the values are in Kubernetes Secrets, import them`,
      `kubectl -n ${facts.namespace} get deployment,statefulset,secret -o yaml | ${inEnvironment(`plenum import helm - --holding ${holding} --yes`, open)}`,
      RERUN_ADOPT,
    ]
  const exposed = hub.teams === undefined ? [] : idsOf((entry) => entry?.sharedWith !== 'all')
  if (exposed.length > 0)
    yield [
      'left',
      'value',
      `Every team's workers receive ${someOf(exposed)} as environment variables. Remove the variables from the chart values once all releases can read these entries from Vault. To keep the variables instead, exclude the entries from the adoption`,
      [RERUN_ADOPT, ...exposed.map((id) => `--except ${shellQuote(id)}`)].join(' '),
    ]
}

/**
 * Reports worker environment variables that are missing on a team's workers. In the chart, a worker set's `env`
 * replaces the shared worker `env`. Each team therefore has a copy of the shared list, and that copy can become
 * outdated.
 */
function* workerVariables({ pods, release: { values } }: Wired): Generator<Item> {
  const listOf = (layer: Json | undefined): readonly Json[] => [valueAt(layer, ['env']) ?? []].flat()
  const [celery, common] = [listOf(valueAt(values, ['workers', 'celery'])), listOf(valueAt(values, ['workers']))]
  const sets = workerSets(values).filter((set) => pods.teams.some(({ queue }) => textAt(set, ['queue']) === queue))
  const names = (celery.length > 0 ? celery : common)
    .filter((item) => sets.some((set) => !listOf(set).some((one) => isSameJson(one, item))))
    .flatMap((item) => textAt(item, ['name']) ?? [])
  if (names.length > 0)
    yield [
      'notes',
      'deployment',
      `These environment variables are missing or different on the teams' workers: ${someOf(names)}. A worker set's env replaces the shared worker env. Copy each variable to every worker set, or move it to the top-level env`,
    ]
}

function* teams({ hub: { hub }, pods, release, code }: Wired): Generator<Item> {
  if (hub.teams === undefined) return
  const refused = hub.entries.flatMap((entry) => {
    const reader = refusedReader(entry, code)
    return reader === undefined ? [] : `${entry.id} (needed by ${reader.why})`
  })
  if (refused.length > 0)
    yield [
      'left',
      'value',
      `Lookups would fail after the Helm upgrade, because some entries are not shared with the pods that need them. In ${HUB_FILE}, add \`shared: true\` or \`share_with\` to ${someOf(refused)}`,
      RERUN_ADOPT,
    ]
  const shared = hub.entries.flatMap(({ id, sharedWith }) => (sharedWith === 'all' ? id : []))
  yield [
    'notes',
    'deployment',
    `Teams are isolated, but ${SHARED_ONLY}. Currently shared: ${someOf(shared) || 'nothing'}`,
  ]
  if (pods.teams.length === 0) return
  yield [
    'notes',
    'deployment',
    `These teams get their own workers, which requires chart version 1.19: ${someOf(pods.teams.map(({ project }) => project))}. A DAG runs on a team's workers if its folder or file is named after the team`,
  ]
  if (Object.keys(valueAt(release.values, ['workers', 'serviceAccount', 'annotations']) ?? {}).length > 0)
    yield [
      'notes',
      'deployment',
      "The teams' workers use new service accounts. If a cloud IAM role trusts the existing workers' service account by name, make the role trust the new accounts too",
    ]
  if (valueAt(release.values, ['allowPodLaunching']) !== false)
    yield [
      'notes',
      'deployment',
      "The default workers and the triggerer can create pods, including pods that use a team's service account. If no task launches pods, set allowPodLaunching: false",
    ]
}
