/**
 * Reads the `airflow.connections` and `airflow.variables` lists of the User-Community chart. Follows the rules of the
 * chart's sync job, which writes these lists to Airflow's database. Connection types are kept as written.
 *
 * The job fills in `${NAME}` from Kubernetes if `connectionsTemplates` or `variablesTemplates` defines `NAME`. Plenum
 * cannot see those values, so an item that uses one is reported as a finding.
 *
 * Invariant: each item becomes an entry or a finding. As in the chart, the last item wins if several have the same id.
 */
import { storedVariable } from '../../../airflow/index.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, FoundEntry, Origin } from '../found.ts'
import type { YamlMap, YamlNode } from '../located-tree.ts'
import { readConnectionFields } from '../written-connection.ts'
import { formatYamlLocation, type YamlLocation } from '../yaml-file.ts'
import { isNothing, type MergedMap } from './merge.ts'
import { scalarText } from './scalar-text.ts'
import type { ScalarText } from '../go-scalar.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Returns the connections and variables that the lists define. `airflow` is the mapping under the `airflow` key. */
export function listedEntries(airflow: MergedMap, findings: Finding[]): FoundEntry[] {
  return LISTS.flatMap((list) => {
    const placed = airflow.entries.get(list.name)
    if (placed === undefined || isNothing(placed.node)) return []
    if (placed.node.kind !== 'list') {
      findings.push(
        shape(formatYamlLocation(placed), `airflow.${list.name}`, 'expected a list', 'start each item with "-"'),
      )
      return []
    }
    const templates = airflow.entries.get(`${list.name}Templates`)?.node
    const names = new Set(templates?.kind === 'map' ? templates.entries.keys() : [])
    const objects = new Map<string, FoundEntry>()
    for (const { node, span } of placed.node.items) {
      const one = readEntry({ file: placed.file, span }, node, list, names)
      if ('code' in one) {
        findings.push(one)
        continue
      }
      const before = objects.get(one.id)
      if (before !== undefined) {
        const text = `also defined at ${one.origin.where}; the chart uses that later definition`
        findings.push({
          ...shape(before.origin.where, one.id, text, 'remove one of the two definitions'),
          severity: 'warning',
        })
      }
      objects.set(one.id, one)
    }
    return [...objects.values()]
  })
}

interface List {
  readonly name: 'connections' | 'variables'
  /** The name of the field that contains an item's id. */
  readonly id: string
  readonly needed: string
  readonly read: (id: string, fields: Fields, origin: Origin) => FoundEntry | Pick<Finding, 'code' | 'text' | 'hint'>
}

/** The fields of a list item as strings, keyed by their names in the chart. Empty fields are omitted. */
type Fields = ReadonlyMap<string, ScalarText>

const LISTS: readonly List[] = [
  { name: 'connections', id: 'id', needed: 'type', read: connection },
  { name: 'variables', id: 'key', needed: 'value', read: variable },
]

function readEntry(
  spot: YamlLocation,
  node: YamlNode,
  list: List,
  templates: ReadonlySet<string>,
): FoundEntry | Finding {
  const where = formatYamlLocation(spot)
  const refuse = (text: string, hint: string, id?: string): Finding => shape(where, id, text, hint)
  if (node.kind !== 'map')
    return refuse('the item must be a mapping', `write the item as a mapping with ${list.id} and ${list.needed}`)
  const fields = fieldsOf(node, list.needed)
  const id = fields.get(list.id)?.text
  if (id === undefined) return refuse(`the item has no ${list.id}`, 'add the missing field, or remove the item')
  if ([...node.entries.values()].some((item) => item.node.kind !== 'scalar')) {
    return refuse('a field of the item is a list or a mapping', 'write the field as a string', id)
  }
  if (!fields.has(list.needed))
    return refuse(`the item has no ${list.needed}, which the chart requires`, 'add the missing field', id)
  if ([...fields.values()].some(({ text }) => namesIn(text).some((name) => templates.has(name)))) {
    const text = `the value in this file is incomplete: airflow.${list.name}Templates fills in part of it from Kubernetes`
    const hint = `run ${plenum('import airflow-db')} to import the complete value that the chart wrote to the database`
    return { severity: 'error', code: 'import-helm-reference', where, id, text, hint }
  }
  const origin: Origin = { source: 'helm', where, place: { kind: 'file', file: spot.file.path } }
  const read = list.read(id, templates.size === 0 ? fields : withSingleDollars(fields), origin)
  return 'kind' in read ? read : { severity: 'error', where, id, ...read }
}

/**
 * Returns the item's scalar fields. As in the chart's templates, an optional field counts as unset if it is empty,
 * `false` or `0`.
 */
function fieldsOf({ entries }: YamlMap, needed: string): Fields {
  const fields = [...entries].flatMap(([name, { node }]) => {
    if (node.kind !== 'scalar') return []
    const field = scalarText(node, 'helm')
    const isFalse = name !== needed && node.isPlain && /^(?:false|0)$/.test(field.text)
    return field.text === '' || isFalse ? [] : [[name, field] as const]
  })
  return new Map(fields)
}

/** Returns the placeholder names that Python's `string.Template` would substitute. */
function namesIn(text: string): string[] {
  const names = text.matchAll(/\$(?:\$|(?<plain>[_a-z]\w*)|\{(?<braced>[_a-z]\w*)\})/gi)
  return [...names].flatMap(({ groups }) => groups?.['plain'] ?? groups?.['braced'] ?? [])
}

/**
 * Replaces `$$` with `$`, like Python's `string.Template`. The chart does this only if the list has
 * `connectionsTemplates` or `variablesTemplates`.
 */
function withSingleDollars(fields: Fields): Fields {
  return new Map([...fields].map(([name, one]) => [name, { ...one, text: one.text.replaceAll('$$', () => '$') }]))
}

const KEYS = {
  type: 'conn_type',
  description: 'description',
  host: 'host',
  login: 'login',
  password: 'password',
  schema: 'schema',
  port: 'port',
  extra: 'extra',
} as const

function connection(id: string, fields: Fields, origin: Origin): ReturnType<List['read']> {
  const named = Object.entries(KEYS).flatMap(([name, key]) => {
    const field = fields.get(name)
    return field === undefined ? [] : [[key, field] as const]
  })
  const values = named.map(([key, { text }]) => [key, key === 'port' && /^\d+$/.test(text) ? Number(text) : text])
  const json = JSON.stringify(Object.fromEntries(values))
  const written = readConnectionFields(id, sensitive(json))
  if (written.kind === 'refused')
    return { code: written.code ?? 'import-bad-connection', text: written.text, hint: written.hint }
  const { data, description } = written
  const notes = [...named.flatMap(([, field]) => field.notes), ...written.notes]
  return { kind: 'connection', id, data, description, team: undefined, origin, notes }
}

function variable(id: string, fields: Fields, origin: Origin): FoundEntry {
  const { text, notes } = fields.get('value') ?? { text: '', notes: [] }
  const data = storedVariable(sensitive(text))
  return { kind: 'variable', id, data, description: undefined, team: undefined, origin, notes }
}

function shape(where: string, id: string | undefined, text: string, hint: string): Finding {
  return { severity: 'error', code: 'import-helm-shape', where, id, text, hint }
}
