/**
 * Splits a connection URI from plenum.yaml into the equivalent fields. The URI is parsed like Airflow parses
 * `AIRFLOW_CONN_…`.
 *
 * Invariant: messages never repeat any part of the URI except the name of a query parameter.
 */
import {
  AirflowFormatError,
  numbersSurvive,
  parseUnambiguousUri,
  storedConnection,
  uriExtraText,
} from '../airflow/index.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isTooDeep } from '../base/text/index.ts'
import { flattenData } from './entry-data.ts'

/** The name of the field that contains a declared connection's URI. */
export const URI_FIELD = 'uri'

export type UriReading =
  | { readonly kind: 'fields'; readonly fields: ReadonlyMap<string, Sensitive<Json>> }
  /** `hint`: a more specific fix than `URI_HINT`. */
  | { readonly kind: 'unreadable'; readonly hint?: string | undefined }

export function readUri(id: string, uri: Sensitive<string>): UriReading {
  try {
    const trimmed = uri.map((text) => text.trim())
    const connection = parseUnambiguousUri(id, trimmed)
    if (connection.connType === '' || isTooDeep(connection.extra?.reveal())) return { kind: 'unreadable' }
    const extra = uriExtraText(trimmed.reveal())
    const stored = storedConnection(connection)
    // Keep `extra` as a JSON string if converting it to an object would change a number, such as 1.0 to 1. Airflow
    // accepts both forms.
    const data = extra === undefined || numbersSurvive(extra) ? stored : stored.map((fields) => ({ ...fields, extra }))
    return { kind: 'fields', fields: flattenData('connection', data) }
  } catch (error) {
    if (error instanceof AirflowFormatError) return { kind: 'unreadable', hint: error.hint }
    throw error
  }
}

/** The end of an error message. Prefix it with the name of the URI's source. */
export const INVALID_URI = 'does not contain a valid Airflow connection URI'
export const URI_HINT = 'use the format type://login:password@host:port/schema?key=value and percent-encode each part'
