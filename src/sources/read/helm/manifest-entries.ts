/**
 * Decides what an import takes from manifests: the variables of Airflow's containers, Secrets with Airflow's labels, and
 * other keys that are named like an environment variable.
 *
 * Invariant: no value wins over another between containers or Secrets. Both are returned, and the selection refuses them.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { namedObject } from '../environment-object.ts'
import type { Finding, FoundEntry } from '../found.ts'
import { placedAt } from '../yaml-file.ts'
import type { Given, GivenValues, Key } from './container-variables.ts'
import { decide, type Decision, keyOf } from './decide.ts'
import { CHART_KEY } from './key-users.ts'
import { type KeyHolder, type Label, labelOf, type Manifests } from './manifests.ts'
import { type Placed, textBelow } from './merge.ts'

export interface ManifestEntries {
  readonly decisions: readonly Decision[]
  readonly labelled: readonly FoundEntry[]
  readonly facts: readonly string[]
}

/** The keys that a reference can mean. Of Secrets with one name in several namespaces, none is. */
export function usableKeys({ holders }: Manifests): Key[] {
  const all = groupBy(holders.flatMap(keysOf), ({ holder, name }) => keyOf(holder, name))
  return [...all.values()].flatMap(([first, ...rest]) =>
    rest.every((one) => textOf(one) === textOf(first)) ? first : [],
  )
}

/** `stringData` wins over `data`. */
function keysOf({ keys }: KeyHolder): Key[] {
  return [...new Map(keys.map((key) => [key.name, key])).values()]
}

function textOf({ value }: Given): string | undefined {
  return value.kind === 'text' ? value.value.reveal() : undefined
}

/** The official chart fills them with the URL of Airflow's own database. */
const CHART_VARIABLES: ReadonlySet<string> = new Set(['AIRFLOW_CONN_AIRFLOW_DB', 'KEDA_DB_CONN'])
/** Helm's releases, tokens of service accounts, certificates and logins to registries. */
const OTHER_TYPE = /^(?:helm\.sh|bootstrap\.kubernetes\.io)\/|^kubernetes\.io\/(?:service-account-token|tls|docker)/

/** `reached`: the keys that the values refer to. */
export function manifestEntries(manifests: Manifests, reached: Set<Given>, findings: Finding[]): ManifestEntries {
  const said: Finding[] = []
  const usable = usableKeys(manifests)
  const decisions = manifests.containers
    .filter(mayRunAirflow)
    .flatMap((container) => decide(container, usable, reached, said))
    .filter(({ given }) => !CHART_VARIABLES.has(given.name))
  const labelled: FoundEntry[] = []
  let skipped = 0
  for (const holder of manifests.holders) {
    const label = labelOf(holder)
    if (label !== undefined) labelled.push(...labelledEntry(holder, label, findings))
    const isOther = OTHER_TYPE.test(textBelow(holder.object, 'type')) || label?.kind === 'setting'
    const rest = keysOf(holder).filter((key) => !reached.has(key) && (label === undefined || key.name !== 'value'))
    const ours = isOther ? [] : rest.filter(({ name }) => !CHART_KEY.test(name))
    if (isOther || (ours.length === 0 && rest.length > 0)) skipped += 1
    decisions.push(...decide({ set: [], held: ours.filter(isVariable), taken: [] }, [], reached, said))
    const unused = ours.filter((key) => key.holder.kind === 'secret' && !isVariable(key))
    if (unused.length > 0) findings.push(unusedFinding(holder.object, unused))
  }
  // Every container of a release has the same variables.
  findings.push(...distinct(said, ({ code, id, text }) => [code, id, text]), ...manifests.sealed.map(sealedFinding))
  return {
    decisions: distinct(decisions, ({ given, value }) => [given.name, value.reveal()]),
    labelled,
    facts: skipped === 0 ? [] : [`${plural(skipped, 'Secret')} of Kubernetes, Helm or Airflow itself, left out`],
  }
}

function mayRunAirflow({ set, taken }: GivenValues): boolean {
  return taken.length > 0 || set.some(({ name }) => name.startsWith('AIRFLOW_'))
}

function isVariable({ holder, name }: Key): boolean {
  return /^AIRFLOW_(?:CONN|VAR)_/.test(name) || (holder.kind === 'secret' && /^[A-Z_][A-Z\d_]*$/.test(name))
}

function distinct<T>(all: readonly T[], identity: (one: T) => readonly unknown[]): T[] {
  return [...groupBy(all, (one) => JSON.stringify(identity(one))).values()].map(([first]) => first)
}

function labelledEntry(holder: KeyHolder, { kind, id, team }: Label, findings: Finding[]): FoundEntry[] {
  if (kind === 'setting') return []
  const key = keysOf(holder).find(({ name }) => name === 'value')
  if (key?.value.kind !== 'text') {
    const text = 'its Secret has the label of Airflow, and no key `value`'
    const hint = 'rename the key, or store the value with `plenum add`'
    const missing = { severity: 'error', code: 'import-helm-shape', where: placeOf(holder.object), text, hint } as const
    findings.push({ ...(key?.value.kind === 'unreadable' ? key.value.finding : missing), id })
    return []
  }
  const instruction = 'delete the Secret once Airflow reads Vault; look into the history of a committed manifest too'
  const place = { kind: 'file', file: key.placed.file.path, instruction } as const
  const object = namedObject(
    { kind, id, team },
    key.value.value,
    { source: 'helm', where: placedAt(key.placed), place },
    key.value.notes,
  )
  if (object.kind === 'finding') findings.push(object.finding)
  return object.kind === 'found' ? [object.found] : []
}

/** A document has no line of its own. */
function placeOf(object: Placed): string {
  return placedAt((object.node.kind === 'map' ? object.node.entries.get('kind') : undefined) ?? object)
}

function unusedFinding(object: Placed, keys: readonly Key[]): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-unused-key',
    where: placeOf(object),
    id: undefined,
    text: `no container here gets these keys of the Secret ${JSON.stringify(textBelow(object, 'metadata', 'name'))}, so they are not imported: ${abridged(
      keys.map(({ name }) => name),
      5,
    )}`,
    hint: 'give the values or the workloads too: `kubectl get secret,deployment,statefulset -o yaml`',
  }
}

function sealedFinding(object: Placed): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-reference',
    where: placeOf(object),
    id: undefined,
    text: `the ${textBelow(object, 'kind')} ${JSON.stringify(textBelow(object, 'metadata', 'name'))} has no values; only the Secret in the cluster has them`,
    hint: 'import that: `kubectl get secret NAME -o yaml | plenum import helm -`',
  }
}
