/** An entry from the texts that people paste, and as the texts that they copy. Pure. */
import type { JsonObject } from '../../src/airflow/connection.ts'
import {
  connectionEnvName,
  formatConnectionUri,
  parseConnectionJson,
  shellQuote,
  storedConnection,
  variableEnvName,
  numbersSurvive,
} from '../../src/airflow/index.ts'
import { readUri, URI_HINT } from '../../src/hub/connection-uri.ts'
import { assembleData } from '../../src/hub/entry-data.ts'
import type { Reference } from '../../src/hub/hub.ts'
import { exactJsonText, type Json, parseExactJson, sensitive } from '../../src/base/sensitive/index.ts'
import { type Entry, isDecided, nameOf } from './entry.ts'
import { dataOf, editOf, type Fields } from './fields.ts'

/** Reads a URI or JSON. @throws {Error} whose message holds no piece of the text. */
export function connectionFrom(id: string, text: string): JsonObject {
  if (!text.trim().startsWith('{')) {
    const reading = readUri(id, sensitive(text))
    if (reading.kind === 'unreadable') throw new Error(`Airflow cannot read this URI. Write ${URI_HINT}.`)
    return assembleData('connection', reading.fields).reveal()
  }
  const stored = storedConnection(parseConnectionJson(id, sensitive(text))).reveal()
  const extra = inexactExtra(parseExactJson(text) as JsonObject)
  return extra === undefined ? stored : { ...stored, extra }
}

/** The text of an `extra` whose numbers would change if it became an object. */
function inexactExtra({ extra = null }: JsonObject): string | undefined {
  const { text } = editOf(extra)
  return numbersSurvive(text) ? undefined : text
}

export function asUri({ id }: Entry, data: JsonObject): string {
  const stored = data['conn_uri'] ?? data['uri']
  if (typeof stored === 'string') return stored
  if (inexactExtra(data) !== undefined) throw new Error('A URI would change a number in its extra. Copy it as JSON.')
  return formatConnectionUri(parseConnectionJson(id, sensitive(exactJsonText(data)))).reveal()
}

export function envNameOf({ kind, id }: Pick<Entry, 'kind' | 'id'>): string {
  return kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
}

export function asEnvLine(entry: Entry, data: JsonObject): string {
  const value = entry.kind === 'variable' ? (data['value'] ?? '') : (data['conn_uri'] ?? data)
  return `${shellQuote(envNameOf(entry))}=${shellQuote(editOf(value).text)}`
}

/** `open` has the values that may stand in the file. Every other field gets a reference. */
export function asYaml(entry: Entry, names: readonly string[], open: Fields): string {
  const fields = isDecided(entry)
    ? Object.entries(entry.declared?.fields ?? {}).map(([name, source]) => [name, written(source)] as const)
    : names.map((name) => {
        const env = `${entry.id}_${name}`.toUpperCase().replaceAll(/\W+|^(?=\d)/g, '_')
        return [name === 'conn_uri' ? 'uri' : name, open.get(name) ?? { env }] as const
      })
  const data = dataOf(fields)
  const key = (name: string) => (/^[a-z_][\w.-]*$/i.test(name) ? name : JSON.stringify(name))
  if (entry.kind === 'variable') return `${key(entry.id)}: ${exactJsonText(data['value'] ?? '')}\n`
  return `${key(nameOf(entry))}:\n${Object.entries(data)
    .map(([name, value]) => `  ${key(name)}: ${exactJsonText(value)}\n`)
    .join('')}`
}

function written(source: Reference): Json {
  if (source.kind === 'literal') return typeof source.value === 'object' ? { literal: source.value } : source.value
  if (source.kind === 'env') return { env: source.name }
  if (source.kind === 'prompt') return { prompt: source.question }
  const { kind, ...rest } = source
  return { [kind]: rest as Json }
}
