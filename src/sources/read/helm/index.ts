/**
 * `plenum import helm`: reads values files of the official and the User-Community Airflow chart, and merges them as
 * Helm does. It finds the environment variables that containers get (`env`, `secret`, `extraEnv`, `extraEnvFrom`,
 * `extraSecrets`, `extraConfigMaps` and each component's `env`). It also finds the connections and variables that the
 * User-Community chart writes to Airflow's database. If the files include Kubernetes manifests, their Secrets and
 * workloads are read too.
 *
 * Invariants: templates are never rendered. Each name produces one entry. If components have different values for a
 * name, the entry gets the value that tasks use, and a finding reports the difference. A value stored in a Kubernetes
 * Secret is reported as a finding, unless the files include that Secret.
 */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { decodeText, isUtf16 } from '../../../base/text/index.ts'
import { environmentEntry } from '../environment-object.ts'
import type { BackendArguments, Finding, FoundEntry, Part, Reading, DetectedVersion, ValueLocation } from '../found.ts'
import { notAValueFinding, stringsIn } from '../not-a-value.ts'
import { type TextFile, UTF16_INSTRUCTION } from '../text-files.ts'
import { formatYamlLocation, readYamlFile, type YamlFile, type YamlLocation } from '../yaml-file.ts'
import { backendArguments } from './backend-arguments.ts'
import { chartVersions } from './chart-versions.ts'
import { decide, type Decision, IN_MANIFEST } from './decide.ts'
import { rootsOf, sortDocuments } from './documents.ts'
import { manifestEntries, usableKeys } from './manifest-entries.ts'
import { readManifests } from './manifests.ts'
import { hasArgoPath, shortArgoPlaceholder } from './deferred.ts'
import { type ChartVariable, collectChartVariables } from './container-variables.ts'
import { mergeValues, type MergedMap, NO_VALUES, type LocatedNode } from './merge.ts'
import { listedEntries } from './listed-objects.ts'
import { ownSettings } from './own-settings.ts'
import type { ValuesSource } from './releases/declaration.ts'
import { inlineInPlace } from './releases/inline-values.ts'
import { plural } from '../../../base/text/plural.ts'
import { groupBy } from '../../../base/collections/groups.ts'

/** `layers` selects one release's values in `files`, by absolute path. By default, each file is one layer. */
export function readHelm(files: readonly TextFile[], layers?: readonly ValuesSource[]): Reading {
  const findings: Finding[] = []
  const parsed =
    layers?.flatMap(({ file, at }) =>
      files.flatMap((one) => (one.path === file ? readLayer(one, at, findings) : [])),
    ) ?? files.map((file) => readYamlFile(file, findings))
  const documents = parsed.map((file) => sortDocuments(file, findings))
  const merged = documents
    .map(({ values }) => valuesOf(values, findings))
    .reduce((earlier, later) => mergeValues(earlier, later, findings), NO_VALUES)
  const manifests = readManifests(
    documents.flatMap((one) => one.manifests),
    findings,
  )
  const found: FoundEntry[] = []
  const versions: DetectedVersion[] = []
  const environment = new Map<string, Sensitive<string>>()
  const kwargs: BackendArguments[] = []
  const references = new Map<string, Part[]>()
  const reached = new Set<ChartVariable>()
  let settings = 0
  const add = (decision: Decision): void => {
    const object = entryOfDecision(decision)
    if (object.kind === 'found') found.push(object.found)
    else if (object.kind === 'setting') settings += 1
    // Do not warn about an Airflow setting that comes from a manifest, because a Secret is the right place for it.
    const isFine = object.kind === 'setting' && decision.obstacle === IN_MANIFEST
    if (object.kind !== 'found' && object.finding !== undefined && !isFine) findings.push(object.finding)
  }
  for (const { root, prefix } of rootsOf(merged)) {
    versions.push(...chartVersions(root))
    const own = ownSettings(root, prefix)
    settings += own.options.size
    for (const [name, value] of own.options) environment.set(name, value)
    findings.push(...own.findings)
    if (prefix !== '') found.push(...listedEntries(root, findings))
    const given = collectChartVariables(root, prefix, findings)
    const decisions = decide(given, usableKeys(manifests), reached, findings)
    if (own.options.size + decisions.length > 0) kwargs.push(...backendArguments(own.options, given.set, decisions))
    for (const decision of decisions) {
      environment.set(decision.given.name, decision.value)
      add(decision)
    }
    for (const [name, items] of groupBy(given.set, (one) => one.name))
      if (!environment.has(name) && items.every(({ value }) => value.kind === 'reference'))
        references.set(name, items.map(partOf))
  }
  const rest = manifestEntries(manifests, reached, findings)
  rest.decisions.forEach(add)
  found.push(...rest.labelled)
  return {
    source: 'helm',
    label: files.map(({ shown }) => shown).join(', '),
    facts: [...(settings === 0 ? [] : [`${plural(settings, 'Airflow setting')} skipped`]), ...rest.facts],
    versions,
    environment,
    references,
    backendArguments: kwargs,
    found: hasArgoPath(files) ? withoutShortPlaceholders(found, findings) : found,
    findings,
  }
}

function readLayer(file: TextFile, at: ValuesSource['at'], findings: Finding[]): YamlFile {
  if (at === undefined) return readYamlFile(file, findings)
  const bytes = Buffer.from(inlineInPlace(decodeText(file), at) ?? '')
  return { ...readYamlFile(file, []), documents: readYamlFile({ ...file, bytes }, findings).documents }
}

function withoutShortPlaceholders(found: readonly FoundEntry[], findings: Finding[]): readonly FoundEntry[] {
  return found.filter(({ id, environmentName = id, data, origin }) => {
    const standIn = shortArgoPlaceholder(stringsIn(data.reveal()).join('\n'))
    if (standIn !== undefined) findings.push(notAValueFinding(standIn, environmentName, origin.where))
    return standIn === undefined
  })
}

function valuesOf([first, second]: readonly LocatedNode[], findings: Finding[]): MergedMap {
  const shape = ({ file }: LocatedNode, severity: Finding['severity'], text: string, hint: string): void => {
    findings.push({ severity, code: 'import-helm-shape', where: `${file.shown}:1:1`, id: undefined, text, hint })
  }
  if (second !== undefined)
    shape(
      second,
      'warning',
      'the file has several YAML documents with chart values; only the first is read',
      'put each document in a separate file',
    )
  if (first === undefined) return NO_VALUES
  if (first.node.kind === 'map') return first.node
  shape(first, 'error', 'chart values must be a YAML mapping', 'check that this is a Helm values file')
  return NO_VALUES
}

function entryOfDecision(decision: Decision): ReturnType<typeof environmentEntry> {
  const { given, value, notes } = decision
  const origin = { source: 'helm', where: formatYamlLocation(given.placed), place: placeOf(decision) } as const
  return environmentEntry(given.name, value, origin, notes)
}

function placeOf({ given: { name, placed }, parts, obstacle }: Decision): ValueLocation {
  const file = placed.file.path
  if (obstacle !== undefined) return { kind: 'file', file, name, instruction: obstacle }
  if (parts.some((part) => isUtf16(part.placed.file)))
    return { kind: 'file', file, name, instruction: UTF16_INSTRUCTION }
  return { kind: 'lines', ...linesOf(placed), name, parts: parts.map(partOf) }
}

function linesOf({ file: { path }, span: { line, lastLine } }: YamlLocation): Pick<Part, 'file' | 'line' | 'lastLine'> {
  return { file: path, line, lastLine }
}

function partOf({ placed, name, holder }: ChartVariable): Part {
  return { ...linesOf(placed), name, holder: holder?.name }
}
