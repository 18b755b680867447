/**
 * Reads one entry of `connections` in `airflow_settings.yaml`, the way `astro dev start` passes it to `airflow
 * connections add`. Fields such as `conn_host` take precedence: `conn_uri` is used only if they are all empty. The
 * exception is `conn_extra`, which can accompany `conn_uri` and replaces the extra in the URI.
 *
 * If `conn_extra` is a mapping, Plenum imports all of it. Depending on its version, the Astro CLI either drops the
 * mapping, or keeps only the string values and lowercases their keys.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import { findStandIn } from '../../../airflow/detect/index.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, FoundEntry, Note } from '../found.ts'
import { goScalar, type ScalarText } from '../go-scalar.ts'
import { compactJson } from '../json-text.ts'
import { yamlPlain } from '../located-yaml.ts'
import { notAValueFinding } from '../not-a-value.ts'
import {
  readConnectionFields,
  readConnectionJson,
  readConnectionUri,
  type WrittenConnection,
} from '../written-connection.ts'
import { type Entry, fieldOf, fieldText, isFilled, originOf, problem } from './entry.ts'

/**
 * Maps the Astro CLI's field names to those of Airflow's JSON format. The fields are in the same order as in the CLI's
 * template for `airflow_settings.yaml`.
 */
const FIELDS = {
  conn_type: 'conn_type',
  conn_host: 'host',
  conn_schema: 'schema',
  conn_login: 'login',
  conn_password: 'password',
  conn_port: 'port',
} as const

type FieldName = keyof typeof FIELDS

const KNOWN: ReadonlySet<string> = new Set([...Object.keys(FIELDS), 'conn_id', 'conn_uri', 'conn_extra'])

/**
 * Maps field names from the output of `airflow connections list` to the names that the Astro CLI expects. The Astro CLI
 * ignores a field that has the wrong name.
 */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  id: 'conn_id',
  connection_id: 'conn_id',
  type: 'conn_type',
  host: 'conn_host',
  schema: 'conn_schema',
  login: 'conn_login',
  password: 'conn_password',
  port: 'conn_port',
  uri: 'conn_uri',
  get_uri: 'conn_uri',
  extra: 'conn_extra',
  extra_dejson: 'conn_extra',
}

export function readConnection(entry: Entry, findings: Finding[]): FoundEntry | undefined {
  const id = fieldText(entry, 'conn_id')
  const refuse = (text: string, hint: string, code: Finding['code'] = 'import-bad-connection'): undefined => {
    const known = id === undefined || id.text === '' ? undefined : id.text
    findings.push(problem(entry, { code, id: known, text, hint }))
  }
  const fields = new Map<FieldName, ScalarText>()
  for (const name of Object.keys(FIELDS) as FieldName[]) {
    const field = fieldText(entry, name)
    if (field === undefined)
      return refuse(`${name} must be a string, not a list or mapping`, 'write the value as a string')
    const standIn = findStandIn(field.text)
    if (standIn !== undefined) {
      findings.push(notAValueFinding(standIn, id?.text, originOf(entry).where))
      return undefined
    }
    if (field.text !== '') fields.set(name, field)
  }
  const unknown = unknownKeys(entry)
  if (unknown.length > 0) findings.push(unknownFinding(entry, id?.text, unknown))
  const uri = fieldText(entry, 'conn_uri')
  if (id === undefined || uri === undefined)
    return refuse(`${id === undefined ? 'conn_id' : 'conn_uri'} must be a string`, 'write the value as a string')
  // Skip the placeholder entry from the Astro CLI's template, which is empty except for an example in conn_extra.
  if (id.text === '' && uri.text === '' && fields.size === 0) return undefined
  if (id.text === '')
    return refuse('the connection has no conn_id, so the Astro CLI skips it', 'add a conn_id, or remove the connection')
  const port = portOf(fields.get('conn_port')?.text)
  if (port === undefined) return refuse('conn_port must be an integer', 'set conn_port to a port number, or remove it')
  const hasType = fields.has('conn_type')
  if (!hasType && uri.text === '') {
    return refuse('the connection has neither conn_type nor conn_uri, so the Astro CLI skips it', 'add a conn_type')
  }
  // The Astro CLI treats port 0 as no port.
  const filled = [...fields.keys()].filter((name) => name !== 'conn_port' || port !== 0)
  if (!hasType && filled.length > 0) {
    const text = `the connection has no conn_type, and its conn_uri is ignored because other fields are set (${filled.join(', ')})`
    return refuse(text, 'put the whole connection in conn_uri, or add a conn_type and remove conn_uri')
  }
  const extra = extraOf(entry)
  const written = hasType ? fromFields(id.text, fields, port, extra) : fromUri(id.text, uri.text, extra)
  if (written.kind === 'refused') return refuse(written.text, written.hint, written.code)
  const notes = [...id.notes, ...(hasType ? [...fields.values()] : [uri]).flatMap((field) => field.notes)]
  if (hasType && uri.text !== '')
    notes.push({ kind: 'dialect', text: 'conn_uri is ignored because other fields are set' })
  return {
    kind: 'connection',
    id: id.text,
    data: written.data,
    description: undefined,
    team: undefined,
    origin: originOf(entry),
    notes: [...notes, ...extra.notes, ...written.notes],
  }
}

/** Parses a port. Like the Astro CLI, returns 0 if it is missing. Returns undefined if it is not a number. */
function portOf(text = '0'): number | undefined {
  const scalar = goScalar({ kind: 'scalar', text, isPlain: true, tag: undefined }, 'v3')
  if (scalar.kind !== 'number' || !scalar.isExact) return undefined
  const port = Math.trunc(Number(scalar.text))
  return Number.isSafeInteger(port) ? port : undefined
}

interface Extra {
  /**
   * `conn_extra`, serialized as JSON. A YAML mapping becomes a JSON object. A YAML string stays a string, and its
   * content is not parsed here.
   */
  readonly json: string | undefined
  readonly notes: readonly Note[]
}

function extraOf(entry: Entry): Extra {
  const node = fieldOf(entry.fields, 'conn_extra')?.node
  if (node === undefined || !isFilled(node)) return { json: undefined, notes: [] }
  if (node.kind === 'scalar') {
    const { text, notes } = fieldText(entry, 'conn_extra') ?? { text: '', notes: [] }
    return { json: JSON.stringify(text), notes }
  }
  const text =
    'conn_extra is a mapping: Plenum imports all of it, but the Astro CLI may use only part of it, depending on its version'
  return { json: compactJson(node, yamlPlain), notes: [{ kind: 'dialect', text }] }
}

function fromFields(
  id: string,
  fields: ReadonlyMap<FieldName, ScalarText>,
  port: number,
  extra: Extra,
): WrittenConnection {
  const members = [...fields]
    .filter(([name]) => name !== 'conn_port')
    .map(([name, { text }]) => `${JSON.stringify(FIELDS[name])}:${JSON.stringify(text)}`)
  if (port !== 0) members.push(`"port":${port}`)
  if (extra.json !== undefined) members.push(`"extra":${extra.json}`)
  return readConnectionFields(id, sensitive(`{${members.join(',')}}`))
}

function fromUri(id: string, uri: string, extra: Extra): WrittenConnection {
  const written = readConnectionUri(id, sensitive(uri.trim()))
  if (written.kind === 'refused' || extra.json === undefined) return written
  const { json } = extra
  const joined = readConnectionJson(
    id,
    written.data.map((fields) => withExtra(fields, json)),
  )
  return joined.kind === 'refused' ? joined : { ...joined, notes: [...written.notes, ...joined.notes] }
}

function withExtra(fields: JsonObject, extra: string): string {
  const { extra: _, ...others } = fields
  return `${JSON.stringify(others).slice(0, -1)},"extra":${extra}}`
}

function unknownKeys({ fields }: Entry): string[] {
  return [...fields.entries]
    .filter(([key, { node }]) => !KNOWN.has(key.toLowerCase()) && isFilled(node))
    .map(([key]) => key)
}

function unknownFinding(entry: Entry, id: string | undefined, keys: readonly string[]): Finding {
  // Print only well-known keys. An unknown key may really be part of an unquoted secret that YAML misread.
  const known = keys.filter((key) => OTHER_NAMES[key] !== undefined)
  const names = known.map((key) => JSON.stringify(key))
  const others = keys.length - known.length
  if (others > 0) names.push(others === 1 ? 'an unknown key' : `${others} unknown keys`)
  const right = known.map((key) => OTHER_NAMES[key])
  return problem(entry, {
    severity: 'warning',
    code: 'import-settings-shape',
    id: id === '' ? undefined : id,
    text: `the Astro CLI ignores ${names.join(', ')} in this connection`,
    hint: right.length === 0 ? 'remove unknown keys, or move them into conn_extra' : `use ${right.join(', ')} instead`,
  })
}
