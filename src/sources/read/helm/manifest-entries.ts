/**
 * Selects what to import from Kubernetes manifests: the environment variables of Airflow's containers, Secrets with
 * Airflow's labels, and other keys that are named like environment variables.
 *
 * Invariant: no container or Secret takes precedence over another. If two of them set different values for a name, both
 * values are returned, and `select.ts` reports the conflict.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { entryWithId } from '../environment-object.ts'
import type { Finding, FoundEntry } from '../found.ts'
import { formatYamlLocation } from '../yaml-file.ts'
import type { ChartVariable, ChartVariables, Key } from './container-variables.ts'
import { decide, type Decision, keyOf } from './decide.ts'
import { CHART_KEY } from './key-users.ts'
import { type KeyHolder, type Label, labelOf, type Manifests } from './manifests.ts'
import { type LocatedNode, textBelow } from './merge.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

export interface ManifestEntries {
  readonly decisions: readonly Decision[]
  readonly labelled: readonly FoundEntry[]
  readonly facts: readonly string[]
}

/**
 * Returns the Secret and ConfigMap keys that can be looked up unambiguously. A key is left out if Secrets with the same
 * name, in different namespaces, give it different values.
 */
export function usableKeys({ holders }: Manifests): Key[] {
  const all = groupBy(holders.flatMap(keysOf), ({ holder, name }) => keyOf(holder, name))
  return [...all.values()].flatMap(([first, ...rest]) =>
    rest.every((one) => textOf(one) === textOf(first)) ? first : [],
  )
}

/** Returns the keys of a Secret or ConfigMap. If a key is in both `stringData` and `data`, `stringData` wins. */
function keysOf({ keys }: KeyHolder): Key[] {
  return [...new Map(keys.map((key) => [key.name, key])).values()]
}

function textOf({ value }: ChartVariable): string | undefined {
  return value.kind === 'text' ? value.value.reveal() : undefined
}

/** The variables that the official chart sets to the URL of Airflow's metadata database. */
const CHART_VARIABLES: ReadonlySet<string> = new Set(['AIRFLOW_CONN_AIRFLOW_DB', 'KEDA_DB_CONN'])
/** Matches the Secret types to skip: Helm releases, service account tokens, certificates and registry credentials. */
const OTHER_TYPE = /^(?:helm\.sh|bootstrap\.kubernetes\.io)\/|^kubernetes\.io\/(?:service-account-token|tls|docker)/

/**
 * Returns the entries to import from Kubernetes manifests. `reached` holds the Secret and ConfigMap keys that were
 * already found through the Helm values.
 */
export function manifestEntries(
  manifests: Manifests,
  reached: Set<ChartVariable>,
  findings: Finding[],
): ManifestEntries {
  const containerFindings: Finding[] = []
  const usable = usableKeys(manifests)
  const decisions = manifests.containers
    .filter(mayRunAirflow)
    .flatMap((container) => decide(container, usable, reached, containerFindings))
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
    decisions.push(...decide({ set: [], held: ours.filter(isVariable), taken: [] }, [], reached, containerFindings))
    const unused = ours.filter((key) => key.holder.kind === 'secret' && !isVariable(key))
    if (unused.length > 0) findings.push(unusedFinding(holder.object, unused))
  }
  // Remove duplicate findings, because every container of a release has the same variables.
  findings.push(
    ...distinct(containerFindings, ({ code, id, text }) => [code, id, text]),
    ...manifests.sealed.map(sealedFinding),
  )
  return {
    decisions: distinct(decisions, ({ given, value }) => [given.name, value.reveal()]),
    labelled,
    facts: skipped === 0 ? [] : [`${plural(skipped, 'Secret')} skipped (internal to Kubernetes, Helm or Airflow)`],
  }
}

function mayRunAirflow({ set, taken }: ChartVariables): boolean {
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
    const text = 'the Secret has an Airflow label but no `value` key'
    const hint = `rename the key to \`value\`, or store the value with ${plenum('add')}`
    const missing = { severity: 'error', code: 'import-helm-shape', where: placeOf(holder.object), text, hint } as const
    findings.push({ ...(key?.value.kind === 'unreadable' ? key.value.finding : missing), id })
    return []
  }
  const instruction =
    'delete the Secret once Airflow reads from Vault; if the manifest is in Git, check the Git history for the value too'
  const place = { kind: 'file', file: key.placed.file.path, instruction } as const
  const object = entryWithId(
    { kind, id, team },
    key.value.value,
    { source: 'helm', where: formatYamlLocation(key.placed), place },
    key.value.notes,
  )
  if (object.kind === 'finding') findings.push(object.finding)
  return object.kind === 'found' ? [object.found] : []
}

/** Returns the location of a manifest. Uses its `kind` key, because a YAML document has no line number of its own. */
function placeOf(object: LocatedNode): string {
  return formatYamlLocation((object.node.kind === 'map' ? object.node.entries.get('kind') : undefined) ?? object)
}

function unusedFinding(object: LocatedNode, keys: readonly Key[]): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-unused-key',
    where: placeOf(object),
    id: undefined,
    text: `these keys of the Secret ${JSON.stringify(textBelow(object, 'metadata', 'name'))} are not imported, because no container in the files uses them: ${abridged(
      keys.map(({ name }) => name),
      5,
    )}`,
    hint: 'include the chart values or the workloads in the import: `kubectl get secret,deployment,statefulset -o yaml`',
  }
}

function sealedFinding(object: LocatedNode): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-reference',
    where: placeOf(object),
    id: undefined,
    text: `cannot read values from the ${textBelow(object, 'kind')} ${JSON.stringify(textBelow(object, 'metadata', 'name'))}; they are available only in the Secret that this resource creates in the cluster`,
    hint: `import the Secret instead: \`kubectl get secret NAME -o yaml | ${commandLine('import helm -')}\``,
  }
}
