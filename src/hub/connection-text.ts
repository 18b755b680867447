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

/** Other programs' URLs. Airflow parses them without an error, but into the wrong fields or a type that no hook has. */
const FOREIGN_URLS = [
  {
    pattern: /^\s*jdbc:(?!\/\/)/i,
    problem: 'the input is a JDBC URL, not an Airflow connection URI',
    hint: `${URI_HINT}. For Airflow's JDBC hook, use the type "jdbc" and put the URL, without the password, in the host field`,
  },
  {
    pattern: /^\s*[\w.-]+\+[\w.+-]*:\/\//,
    problem: `the input has a "+" in its type, like a SQLAlchemy URL, but Airflow's connection types name no driver`,
    hint: 'put only the connection type before "://", such as postgres, mysql or mssql. To keep the type as it is, set the field conn_type',
  },
  {
    pattern: /^[^/]*\/\/(?:(?:[^/?#]*@)?[^/?#@;]*;[^@]*$|[^/?#]*;password=)/i,
    problem: 'the input has settings after a ";", which Airflow would read as part of the host',
    hint: URI_HINT,
  },
] as const

export function readUriText(id: string, uri: Sensitive<string>): TextReading {
  const foreign = FOREIGN_URLS.find(({ pattern }) => pattern.test(uri.reveal()))
  if (foreign !== undefined) return { problem: foreign.problem, hint: foreign.hint }
  const reading = readUri(id, uri)
  if (reading.kind !== 'fields') return { problem: `the input ${INVALID_URI}`, hint: reading.hint ?? URI_HINT }
  // Airflow also accepts `a:b://c`, as the type `a` with a mangled schema.
  return /^[^:]+:\/\//.test(uri.reveal()) ? reading : { problem: `the input ${INVALID_URI}`, hint: URI_HINT }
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
