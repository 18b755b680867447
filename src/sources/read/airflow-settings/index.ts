/**
 * The source for `plenum import airflow-settings`. Reads each connection and variable in the Astro CLI's
 * `airflow_settings.yaml` as the CLI would create it in Airflow. Pools and unfilled template entries are skipped.
 *
 * Invariant: each id in a file yields one entry, and the last definition wins. Anything that the CLI would reject or
 * skip becomes a finding with its location. The remaining entries are read even if the CLI would reject the whole file.
 */
import type { Finding, FoundEntry, Reading } from '../found.ts'
import type { YamlItem, YamlMap } from '../located-tree.ts'
import { type FileContent, readEach, type TextFile } from '../text-files.ts'
import { formatYamlLocation, readYamlFile, type YamlFile } from '../yaml-file.ts'
import { readConnection } from './connection.ts'
import { type Entry, fieldOf, isFilled } from './entry.ts'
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
  return { found, findings, facts: pools === 0 ? [] : [`${plural(pools, 'pool')} skipped in ${file.shown}`] }
}

function airflowOf(file: YamlFile, findings: Finding[]): YamlMap | undefined {
  const [document, second] = file.documents
  if (second !== undefined) {
    const text = 'the file has several YAML documents, but Plenum and the Astro CLI only read the first'
    findings.push({ ...shapeFinding(`${file.shown}:1:1`, text, 'merge the documents into one'), severity: 'warning' })
  }
  if (document === undefined || !isFilled(document)) return undefined
  const airflow = document.kind === 'map' ? fieldOf(document, 'airflow') : undefined
  if (airflow?.node.kind === 'map') return airflow.node
  if (airflow !== undefined && !isFilled(airflow.node)) return undefined
  const text = 'the file has no top-level "airflow" mapping, which the Astro CLI requires'
  findings.push(shapeFinding(`${file.shown}:1:1`, text, 'check that the file is an Astro CLI airflow_settings.yaml'))
  return undefined
}

function shapeFinding(where: string, text: string, hint: string): Finding {
  return { severity: 'error', code: 'import-settings-shape', where, id: undefined, text, hint }
}

interface List {
  readonly name: 'connections' | 'variables'
  /** The name of the field that contains an entry's id. */
  readonly id: string
  readonly read: (entry: Entry, findings: Finding[]) => FoundEntry | undefined
}

function readList(file: YamlFile, airflow: YamlMap, { name, id, read }: List, findings: Finding[]): FoundEntry[] {
  const found = new Map<string, FoundEntry>()
  for (const { node, span } of itemsOf(file, airflow, name, findings)) {
    if (!isFilled(node)) continue
    if (node.kind !== 'map') {
      const where = formatYamlLocation({ file, span })
      findings.push(
        shapeFinding(
          where,
          `an entry in "${name}" is not a mapping`,
          `write each entry as "- ${id}: …", followed by its other fields`,
        ),
      )
      continue
    }
    const entry = { file, span, fields: node }
    const one = read(entry, findings)
    if (one !== undefined) found.set(one.id, withEarlier(one, found.get(one.id)))
  }
  return [...found.values()]
}

function withEarlier(found: FoundEntry, earlier: FoundEntry | undefined): FoundEntry {
  if (earlier === undefined) return found
  const text = `also defined at ${earlier.origin.where} (the last definition is used)`
  return { ...found, notes: [{ kind: 'dialect', text }, ...found.notes] }
}

/** Returns the items of a list. Like the Astro CLI, treats a single mapping as a one-item list. */
function itemsOf(file: YamlFile, airflow: YamlMap, name: string, findings: Finding[]): readonly YamlItem[] {
  const item = fieldOf(airflow, name)
  if (item === undefined || !isFilled(item.node)) return []
  switch (item.node.kind) {
    case 'list':
      return item.node.items
    case 'map':
      return [item]
    case 'scalar': {
      const where = formatYamlLocation({ file, span: item.span })
      findings.push(shapeFinding(where, `"${name}" must be a list`, 'start each entry with "-"'))
      return []
    }
  }
}
