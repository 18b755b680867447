/** What the user has to know or do after a chart's values were wired. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { isSameJson, type Json } from '../../base/sensitive/index.ts'
import {
  hiddenOptions,
  type Release,
  SWITCHES,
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
import { isAsked } from '../../sources/read/candidate.ts'
import type { ReleaseFacts } from './chart-release.ts'
import { type Code, refusedReader } from './model/chart-sharing.ts'
import { AGAIN, inEnvironment, type Item, someOf } from './model/step.ts'

interface Wired {
  readonly hub: OpenHub
  readonly pods: HubPods
  readonly release: Release
  readonly facts: ReleaseFacts
  readonly code: Code
  readonly except: readonly string[]
  /** The project for what belongs to no team. */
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
      `Pods do not reach ${target.address}, so do not upgrade yet. Name the address that Vault has for them`,
      `${AGAIN} --airflow-address URL`,
    ]
}

function* options({ hub: { hub }, release, facts }: Wired): Generator<Item> {
  for (const option of hiddenOptions(hub.airflow.options.keys(), release.values)) {
    const hidden = `Airflow ignores ${option} in Vault, because the chart sets ${variableOfOption(option)}`
    const off = `${SWITCHES}.${variableOfOption(option)} to false`
    const state = facts.options.get(option)
    if (state === undefined)
      yield [
        'notes',
        'wiring',
        `${hidden}. Adopt sets ${off} once it has seen that the cluster has the same value`,
        `${AGAIN} --kubectl`,
      ]
    else if (state === 'absent')
      yield [
        'notes',
        'wiring',
        `${hidden}. The cluster has no such release to compare with. If its database is new, set ${off}`,
      ]
    else
      yield [
        'left',
        'wiring',
        `${hidden}, and the two values differ. Give ${hub.airflow.options.get(option)} the cluster's value, so that adopt can set ${off}`,
        `${AGAIN} --kubectl`,
      ]
  }
}

/** Connections and variables that pods still get as environment variables, also from Secrets that only the cluster has. */
function* variables({ hub: open, release: { values }, facts, except, holding }: Wired): Generator<Item> {
  const { hub } = open
  const places = [['env'], ['secret'], ['extraEnv'], ['extraSecrets'], ['workers', 'env'], ['workers', 'celery', 'env']]
  const text = JSON.stringify(places.map((keys) => valueAt(values, keys))).replaceAll(/#.*?(?:\\n|")/g, '')
  const objects = [...new Set(text.match(/AIRFLOW_(?:CONN|VAR)_\w+/g))]
    .flatMap((name) => objectOfName(name) ?? [])
    .filter(({ kind, id }) => isAsked([id, id.toUpperCase()], kind, { only: [], except }))
  const entries = new Map(hub.entries.map((entry) => [caselessKey(entry), entry]))
  const idsOf = (isMeant: (entry: DeclaredEntry | undefined) => boolean): string[] =>
    objects.flatMap((one) => (isMeant(entries.get(caselessKey(one))) ? one.id : []))
  const hasOthers = /^[^#]*secretRef/m.test(textAt(values, ['extraEnvFrom']) ?? '')
  const unknown = [...idsOf((entry) => entry === undefined), ...(hasOthers ? ['what extraEnvFrom may have'] : [])]
  if (unknown.length > 0)
    yield [
      'notes',
      'value',
      `Not in Vault: ${someOf(unknown)}. If a Secret of the cluster has the value, import it`,
      `kubectl -n ${facts.namespace} get deployment,statefulset,secret -o yaml | ${inEnvironment(`plenum import helm - --holding ${holding} --yes`, open)}`,
      AGAIN,
    ]
  const exposed = hub.teams === undefined ? [] : idsOf((entry) => entry?.sharedWith !== 'all')
  if (exposed.length > 0)
    yield [
      'left',
      'value',
      `Every team's workers get ${someOf(exposed)} as environment variables. Remove them from the values once every release has them in Vault, or accept that`,
      [AGAIN, ...exposed.map((id) => `--except ${shellQuote(id)}`)].join(' '),
    ]
}

/** The `env` of a worker set replaces that of the workers, so a team's set has a copy, which later edits do not reach. */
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
      `The teams' workers do not get ${someOf(names)} as the other workers do, because the env of a worker set replaces theirs. Copy it to each set, or move it to the top-level env`,
    ]
}

function* teams({ hub: { hub }, pods, release, code }: Wired): Generator<Item> {
  if (hub.teams === undefined) return
  const refused = hub.entries.flatMap((entry) => {
    const reader = refusedReader(entry, code)
    return reader === undefined ? [] : `${entry.id}, for ${reader.why}`
  })
  if (refused.length > 0)
    yield [
      'left',
      'value',
      `Lookups would fail after the upgrade. Add shared: true or share_with in ${HUB_FILE} to ${someOf(refused)}`,
      AGAIN,
    ]
  const shared = hub.entries.flatMap(({ id, sharedWith }) => (sharedWith === 'all' ? id : []))
  yield ['notes', 'deployment', `Teams are apart, but ${SHARED_ONLY}. Shared now: ${someOf(shared) || 'nothing'}`]
  if (pods.teams.length === 0) return
  yield [
    'notes',
    'deployment',
    `${someOf(pods.teams.map(({ project }) => project))} get their own workers, which needs version 1.19 of the chart. A DAG runs there if its folder or file has the team's name`,
  ]
  if (Object.keys(valueAt(release.values, ['workers', 'serviceAccount', 'annotations']) ?? {}).length > 0)
    yield [
      'notes',
      'deployment',
      "The teams' workers have new service accounts. A cloud role that trusts the workers' account by name has to trust them too",
    ]
  if (valueAt(release.values, ['allowPodLaunching']) !== false)
    yield [
      'notes',
      'deployment',
      "The default workers and the triggerer may create pods, also with a team's account. If no task starts pods, set allowPodLaunching: false",
    ]
}
