/** Formats an entry for the clipboard. Pure. */
import { relative } from 'node:path'
import type { Entry } from '../../../core/entries/entry.ts'
import type { EntryName } from './action.ts'
import { type Hub, type Reference, URI_FIELD, assembleData } from '../../../hub/index.ts'
import { type Json, sensitive } from '../../../base/sensitive/index.ts'
import {
  type JsonObject,
  connectionEnvName,
  formatConnectionUri,
  numbersSurvive,
  parseConnectionJson,
  variableEnvName,
} from '../../../airflow/index.ts'
import { OMISSION_MARKER } from '../../../hub/connection-summary.ts'
import { badValue } from '../../../core/entries/change-fields.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
export const FORMATS = ['uri', 'json', 'env'] as const
export type Format = (typeof FORMATS)[number]

const asText = (value: Json): string => (typeof value === 'string' ? value : JSON.stringify(value))

/** @throws {CommandError} */
export function formatted({ kind, id }: EntryName, data: JsonObject, format: Format): string {
  if (format === 'json') return JSON.stringify(data)
  const uri = data['conn_uri'] ?? data['uri']
  if (format === 'env') {
    const name = kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
    return `${shellQuote(name)}=${shellQuote(asText(kind === 'variable' ? (data['value'] ?? '') : (uri ?? data)))}`
  }
  if (typeof uri === 'string') return uri
  if (!numbersSurvive(asText(data['extra'] ?? null)))
    throw badValue('a URI would change a number in the extra field', 'copy the connection as JSON instead')
  return formatConnectionUri(parseConnectionJson(id, sensitive(JSON.stringify(data)))).reveal()
}

/** Writes a field that is known and not secret as it is, and any other as a reference to its value. */
export function asYaml(hub: Hub, { kind, id, declared }: Entry, fields: readonly Shown[]): string {
  const values =
    declared?.external === false
      ? [...declared.fields].map(([name, source]) => [name, written(hub, source)] as const)
      : fields.map(({ name, reported }) => {
          const env = `${id}_${name}`.toUpperCase().replaceAll(/\W+|^(?=\d)/g, '_')
          if (reported === undefined || reported.endsWith(OMISSION_MARKER))
            return [name === 'conn_uri' ? URI_FIELD : name, { env }] as const
          return [name, name === 'port' ? Number(reported) : reported] as const
        })
  const data = assembleData('secret', new Map(values.map(([name, value]) => [name, sensitive<Json>(value)]))).reveal()
  const key = (name: string): string => (/^[a-z_][\w.-]*$/i.test(name) ? name : JSON.stringify(name))
  if (kind === 'variable') return `${key(id)}: ${JSON.stringify(data['value'] ?? '')}\n`
  const lines = Object.entries(data).map(([name, value]) => `  ${key(name)}: ${JSON.stringify(value)}\n`)
  return `${key(kind === 'secret' ? id.slice(id.indexOf('/') + 1) : id)}:\n${lines.join('')}`
}

interface Shown {
  readonly name: string
  readonly reported: string | undefined
}

function written({ folder }: Hub, source: Reference): Json {
  if (source.kind === 'literal') return typeof source.value === 'object' ? { literal: source.value } : source.value
  if (source.kind === 'env') return { env: source.name }
  if (source.kind === 'prompt') return { prompt: source.question }
  const { kind, ...rest } = source.kind === 'file' ? { ...source, path: relative(folder, source.path) } : source
  return { [kind]: rest as Json }
}
