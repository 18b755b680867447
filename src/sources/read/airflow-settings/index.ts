/**
 * `plenum import airflow-settings`: the Astro CLI's `airflow_settings.yaml`, each connection and variable as the CLI
 * would make it in Airflow. Pools are left out; entries of the template that nobody filled in are passed over.
 *
 * Invariant: each id of a file gives one object, the last of several. Whatever the CLI would refuse or skip is a
 * finding with its place. The other objects are read even where the CLI would refuse the whole file.
 */
import type { Finding, FoundEntry, Reading } from '../found.ts'
import type { YamlItem, YamlMap } from '../located-tree.ts'
import { type FileContent, readEach, type TextFile } from '../text-files.ts'
import { brokenFinding, isBroken, placedAt, readYamlFile, type YamlFile } from '../yaml-file.ts'
import { readConnection } from './connection.ts'
import { type Entry, fieldOf, fieldText, isFilled } from './entry.ts'
import { readVariable } from './variable.ts'
import { plural } from '../../../base/text/plural.ts'

export function readAirflowSettings(files: readonly TextFile[]): Reading {
  return readEach('airflow-settings', files, readFile)
}

function readFile(written: TextFile): FileContent {
  const findings: Finding[] = []
  const file = readYamlFile(written, findings)
  const airflow = airflowOf(file, findings)
  if (airflow === undefined) return { found: [], findings, facts: [] }
  const found = [
    ...readList(file, airflow, { name: 'connections', id: 'conn_id', read: readConnection }, findings),
    ...readList(file, airflow, { name: 'variables', id: 'variable_name', read: readVariable }, findings),
  ]
  const pools = itemsOf(file, airflow, 'pools', findings).filter(({ node }) => isFilled(node)).length
  return { found, findings, facts: pools === 0 ? [] : [`${plural(pools, 'pool')} of ${file.shown}, left out`] }
}

function airflowOf(file: YamlFile, findings: Finding[]): YamlMap | undefined {
  const [document, second] = file.documents
  if (second !== undefined) {
    const text = 'it has several YAML documents; only the first is read, by the Astro CLI too'
    findings.push({ ...shapeFinding(`${file.shown}:1:1`, text, 'put all into one document'), severity: 'warning' })
  }
  if (document === undefined || !isFilled(document)) return undefined
  const airflow = document.kind === 'map' ? fieldOf(document, 'airflow') : undefined
  if (airflow?.node.kind === 'map') return airflow.node
  if (airflow !== undefined && !isFilled(airflow.node)) return undefined
  const text = 'it has no mapping "airflow" at its top, which is where the Astro CLI looks'
  findings.push(shapeFinding(`${file.shown}:1:1`, text, 'is it an airflow_settings.yaml?'))
  return undefined
}

function shapeFinding(where: string, text: string, hint: string): Finding {
  return { severity: 'error', code: 'import-settings-shape', where, id: undefined, text, hint }
}

interface List {
  readonly name: 'connections' | 'variables'
  /** The field that names an entry. */
  readonly id: string
  readonly read: (entry: Entry, findings: Finding[]) => FoundEntry | undefined
}

function readList(file: YamlFile, airflow: YamlMap, { name, id, read }: List, findings: Finding[]): FoundEntry[] {
  const found = new Map<string, FoundEntry>()
  for (const { node, span } of itemsOf(file, airflow, name, findings)) {
    if (!isFilled(node)) continue
    if (node.kind !== 'map') {
      const where = placedAt({ file, span })
      findings.push(
        shapeFinding(where, `an entry of ${name} is no mapping`, `write "${id}:" and the other fields below each "-"`),
      )
      continue
    }
    const entry = { file, span, fields: node }
    if (isBroken(file, span)) {
      findings.push(brokenFinding(entry, fieldText(entry, id)?.text))
      continue
    }
    const one = read(entry, findings)
    if (one !== undefined) found.set(one.id, withEarlier(one, found.get(one.id)))
  }
  return [...found.values()]
}

function withEarlier(found: FoundEntry, earlier: FoundEntry | undefined): FoundEntry {
  if (earlier === undefined) return found
  const text = `it is also at ${earlier.origin.where}; the last one wins`
  return { ...found, notes: [{ kind: 'dialect', text }, ...found.notes] }
}

/** The items of a list. The CLI reads a single mapping as a list of one. */
function itemsOf(file: YamlFile, airflow: YamlMap, name: string, findings: Finding[]): readonly YamlItem[] {
  const item = fieldOf(airflow, name)
  if (item === undefined || !isFilled(item.node)) return []
  switch (item.node.kind) {
    case 'list':
      return item.node.items
    case 'map':
      return [item]
    case 'scalar': {
      const where = placedAt({ file, span: item.span })
      findings.push(shapeFinding(where, `"${name}" is no list`, 'begin each entry with "-"'))
      return []
    }
  }
}
