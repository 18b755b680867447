/**
 * Reads the lists `connections` and `variables` that the User-Community chart has below `airflow`, as its sync job
 * writes them into Airflow's database. The type stays as it is written. The job also fills in `${NAME}` from
 * Kubernetes, where `connectionsTemplates` or `variablesTemplates` have such a name; an entry that needs this is a
 * finding here.
 *
 * Invariant: each entry is an object or a finding. Of several with one id the last counts, as it does for the chart.
 */
import { storedVariable } from '../../../airflow/index.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, FoundEntry, Origin } from '../found.ts'
import type { YamlMap, YamlNode } from '../located-tree.ts'
import { readConnectionFields } from '../written-connection.ts'
import { isBroken, placedAt, type YamlSpot } from '../yaml-file.ts'
import { isNothing, type MergedMap } from './merge.ts'
import { scalarText } from './scalar-text.ts'
import type { ScalarText } from '../go-scalar.ts'

/** `airflow`: what stands below that key. */
export function listedObjects(airflow: MergedMap, findings: Finding[]): FoundEntry[] {
  return LISTS.flatMap((list) => {
    const placed = airflow.entries.get(list.name)
    if (placed === undefined || isNothing(placed.node)) return []
    if (placed.node.kind !== 'list') {
      findings.push(shape(placedAt(placed), `airflow.${list.name}`, 'it is no list', 'begin each entry with "-"'))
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
        const text = `it is also at ${one.origin.where}, which the chart uses`
        findings.push({ ...shape(before.origin.where, one.id, text, 'remove one of the two'), severity: 'warning' })
      }
      objects.set(one.id, one)
    }
    return [...objects.values()]
  })
}

interface List {
  readonly name: 'connections' | 'variables'
  /** The field that names an entry. */
  readonly id: string
  readonly needed: string
  readonly read: (id: string, fields: Fields, origin: Origin) => FoundEntry | Pick<Finding, 'code' | 'text' | 'hint'>
}

/** The fields of an entry as text, by their names in the chart. Empty ones are left out. */
type Fields = ReadonlyMap<string, ScalarText>

const LISTS: readonly List[] = [
  { name: 'connections', id: 'id', needed: 'type', read: connection },
  { name: 'variables', id: 'key', needed: 'value', read: variable },
]

function readEntry(spot: YamlSpot, node: YamlNode, list: List, templates: ReadonlySet<string>): FoundEntry | Finding {
  const where = placedAt(spot)
  const refuse = (text: string, hint: string, id?: string): Finding => shape(where, id, text, hint)
  if (isBroken(spot.file, spot.span)) return refuse('a line of it is not UTF-8; it is not imported', 'save it as UTF-8')
  if (node.kind !== 'map') return refuse('it is no mapping', `write ${list.id} and ${list.needed}`)
  const fields = fieldsOf(node, list.needed)
  const id = fields.get(list.id)?.text
  if (id === undefined) return refuse(`it has no ${list.id}`, 'name it, or remove it')
  if ([...node.entries.values()].some((item) => item.node.kind !== 'scalar')) {
    return refuse('one of its fields is a list or a mapping', 'write a text', id)
  }
  if (!fields.has(list.needed)) return refuse(`it has no ${list.needed}, which the chart needs`, 'write it', id)
  if ([...fields.values()].some(({ text }) => namesIn(text).some((name) => templates.has(name)))) {
    const text = `a part of it lies in Kubernetes, as airflow.${list.name}Templates says, and not in this file`
    const hint = '`plenum import airflow-db` imports what the chart has made of it'
    return { severity: 'error', code: 'import-helm-reference', where, id, text, hint }
  }
  const origin: Origin = { source: 'helm', where, place: { kind: 'file', file: spot.file.path } }
  const read = list.read(id, templates.size === 0 ? fields : withSingleDollars(fields), origin)
  return 'kind' in read ? read : { severity: 'error', where, id, ...read }
}

/** The chart leaves out a field that Go takes for false, unless it needs that field. */
function fieldsOf({ entries }: YamlMap, needed: string): Fields {
  const fields = [...entries].flatMap(([name, { node }]) => {
    if (node.kind !== 'scalar') return []
    const field = scalarText(node, 'helm')
    const isFalse = name !== needed && node.isPlain && /^(?:false|0)$/.test(field.text)
    return field.text === '' || isFalse ? [] : [[name, field] as const]
  })
  return new Map(fields)
}

/** The names that Python's `string.Template` fills in. */
function namesIn(text: string): string[] {
  const names = text.matchAll(/\$(?:\$|(?<plain>[_a-z]\w*)|\{(?<braced>[_a-z]\w*)\})/gi)
  return [...names].flatMap(({ groups }) => groups?.['plain'] ?? groups?.['braced'] ?? [])
}

/** Turns `$$` into `$`, as `string.Template` does. The chart uses it only where there are templates. */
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
