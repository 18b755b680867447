/**
 * Splits a connection that plenum.yaml gives as a URI into the same fields that it could have been written with. The
 * URI is read as Airflow reads `AIRFLOW_CONN_…`.
 *
 * Invariant: no message repeats a piece of the URI, except the name of a query parameter.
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

/** The field of a declared connection that holds a URI. */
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
    // An object would change some numbers (1.0 to 1). `extra` then stays the text of one, which Airflow reads as well.
    const data = extra === undefined || numbersSurvive(extra) ? stored : stored.map((fields) => ({ ...fields, extra }))
    return { kind: 'fields', fields: flattenData('connection', data) }
  } catch (error) {
    if (error instanceof AirflowFormatError) return { kind: 'unreadable', hint: error.hint }
    throw error
  }
}

/** Text for a message, after the name of what holds the URI. */
export const NO_URI = 'does not hold a connection URI that Airflow can read'
export const URI_HINT = 'type://login:password@host:port/schema?key=value, each part percent-encoded'
