/** Parses pasted connections, and formats entries for copying as a URI, an environment variable or YAML. Pure. */
import type { JsonObject } from '../../src/airflow/connection.ts'
import {
  connectionEnvName,
  formatConnectionUri,
  parseConnectionJson,
  shellQuote,
  variableEnvName,
  numbersSurvive,
} from '../../src/airflow/index.ts'
import { readConnectionText } from '../../src/hub/connection-text.ts'
import { assembleData } from '../../src/hub/entry-data.ts'
import type { Reference } from '../../src/hub/hub.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { sentence } from '../format.ts'
import { type Entry, isDefinedInConfig, nameOf } from './entry.ts'
import { dataOf, editOf, type Fields } from './fields.ts'

/**
 * Parses a connection from a URI or JSON.
 * @throws {Error} if it is invalid. The message never includes any of the input.
 */
export function connectionFrom(id: string, text: string): JsonObject {
  const reading = readConnectionText(id, sensitive(text))
  if ('problem' in reading)
    throw new Error(`${sentence(reading.problem)} ${sentence(reading.hint.replace(/^type:/, 'use type:'))}`)
  return assembleData('connection', reading.fields).reveal()
}

/**
 * Returns `extra` as a string if it contains a number that JavaScript cannot preserve exactly. Otherwise returns
 * undefined.
 */
function inexactExtra({ extra = null }: JsonObject): string | undefined {
  const { text } = editOf(extra)
  return numbersSurvive(text) ? undefined : text
}

export function asUri({ id }: Entry, data: JsonObject): string {
  const stored = data['conn_uri'] ?? data['uri']
  if (typeof stored === 'string') return stored
  if (inexactExtra(data) !== undefined)
    throw new Error(
      'Converting this connection to a URI would change a number in its extra field. Copy it as JSON instead.',
    )
  return formatConnectionUri(parseConnectionJson(id, sensitive(JSON.stringify(data)))).reveal()
}

export function envNameOf({ kind, id }: Pick<Entry, 'kind' | 'id'>): string {
  return kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
}

export function asEnvLine(entry: Entry, data: JsonObject): string {
  const value = entry.kind === 'variable' ? (data['value'] ?? '') : (data['conn_uri'] ?? data)
  return `${shellQuote(envNameOf(entry))}=${shellQuote(editOf(value).text)}`
}

/**
 * Formats an entry for plenum.yaml. The values in `open` are not secret, so they are written as they are. Every other
 * field is written as a reference to its value.
 */
export function asYaml(entry: Entry, names: readonly string[], open: Fields): string {
  const fields = isDefinedInConfig(entry)
    ? Object.entries(entry.declared?.fields ?? {}).map(([name, source]) => [name, written(source)] as const)
    : names.map((name) => {
        const env = `${entry.id}_${name}`.toUpperCase().replaceAll(/\W+|^(?=\d)/g, '_')
        return [name === 'conn_uri' ? 'uri' : name, open.get(name) ?? { env }] as const
      })
  const data = dataOf(fields)
  const key = (name: string) => (/^[a-z_][\w.-]*$/i.test(name) ? name : JSON.stringify(name))
  if (entry.kind === 'variable') return `${key(entry.id)}: ${JSON.stringify(data['value'] ?? '')}\n`
  return `${key(nameOf(entry))}:\n${Object.entries(data)
    .map(([name, value]) => `  ${key(name)}: ${JSON.stringify(value)}\n`)
    .join('')}`
}

function written(source: Reference): Json {
  if (source.kind === 'literal') return typeof source.value === 'object' ? { literal: source.value } : source.value
  if (source.kind === 'env') return { env: source.name }
  if (source.kind === 'prompt') return { prompt: source.question }
  const { kind, ...rest } = source
  return { [kind]: rest as Json }
}
