/**
 * Parses the URI or JSON of a new connection like Airflow parses `AIRFLOW_CONN_…`. Used by `plenum add` and the web UI.
 * Pure.
 *
 * Invariant: messages never repeat any part of the input.
 */
import { AirflowFormatError, numbersSurvive, parseConnectionJson, storedConnection } from '../airflow/index.ts'
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { INVALID_URI, readUri, URI_HINT } from './connection-uri.ts'
import { flattenData } from './entry-data.ts'
import { objectIn, textOf } from './stored-fields.ts'

export type TextReading =
  { readonly fields: ReadonlyMap<string, Sensitive<Json>> } | { readonly problem: string; readonly hint: string }

export const NO_TYPE = {
  problem: 'the connection has no conn_type',
  hint: 'set conn_type (use "generic" if no other type fits)',
} as const

export function readConnectionText(id: string, text: Sensitive<string>): TextReading {
  return text.reveal().trimStart().startsWith('{') ? readJsonText(id, text) : readUriText(id, text)
}

export function readUriText(id: string, uri: Sensitive<string>): TextReading {
  const reading = readUri(id, uri)
  if (reading.kind !== 'fields') return { problem: `the input ${INVALID_URI}`, hint: reading.hint ?? URI_HINT }
  return uri.reveal().includes('://') ? reading : { problem: `the input ${INVALID_URI}`, hint: URI_HINT }
}

function readJsonText(id: string, text: Sensitive<string>): TextReading {
  try {
    const connection = parseConnectionJson(id, text)
    if (connection.connType === '') return NO_TYPE
    const extra = textOf(sensitive(objectIn(text.reveal())?.['extra'] ?? '')).reveal()
    const data = storedConnection(connection).map((stored) => (numbersSurvive(extra) ? stored : { ...stored, extra }))
    return { fields: flattenData('connection', data) }
  } catch (error) {
    if (!(error instanceof AirflowFormatError)) throw error
    const hint = 'use JSON such as {"conn_type": "postgres", "port": 5432, "extra": {"sslmode": "require"}}'
    return { problem: error.message, hint }
  }
}
