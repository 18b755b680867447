/**
 * Converts a Vault secret to connection fields, as Airflow would read them. Each field has the same type as its column
 * in Airflow's `connection` table. For example, `extra` is a JSON string, so the numbers in it keep all their digits.
 * Pure.
 */
import { type Json, parseExactJson, type Sensitive, sensitive, withPlainNumbers } from '../base/sensitive/index.ts'
import { isFalsy, isJsonObject, type JsonObject, parseJsonText, pythonInt, pythonStrip } from './connection.ts'
import { numbersSurvive } from './exact-numbers.ts'
import { type ProviderGeneration, readStoredConnection } from './reading.ts'
import { uriExtraText } from './uri.ts'

export type ExportedConnection = {
  /** An empty string if the connection has no type. Airflow's table does not allow NULL in this column. */
  readonly conn_type: string
  readonly description?: string
  readonly host?: string
  readonly login?: string
  readonly password?: string
  readonly schema?: string
  readonly port?: number
  readonly extra?: string
}

/**
 * Converts a Vault secret to connection fields. The caller must have parsed `stored` without rounding its numbers. On
 * failure, returns the reason, which never contains a secret value.
 */
export function exportedConnection(
  connId: string,
  stored: Sensitive<JsonObject>,
  generation: ProviderGeneration,
): Sensitive<ExportedConnection> | string {
  const plain = stored.map((clear) => withPlainNumbers(clear) as JsonObject)
  const reading = readStoredConnection(connId, plain, generation)
  if (reading.kind !== 'connection') return `Airflow cannot read it: ${reading.kind === 'lost' ? reading.reason : ''}`
  const { connType, description, host, login, password, schema, port, extra } = reading.connection
  const texts = Object.entries({ description, host, login, password: password?.reveal(), schema }).filter(
    ([, value]) => value !== undefined,
  )
  const [nonString] = texts.find(([, value]) => typeof value !== 'string') ?? []
  if (nonString !== undefined) return `its ${nonString} is not a string`
  const hasPort = port !== undefined && (port === 0 || !isFalsy(port))
  const number = hasPort ? pythonInt(port) : undefined
  if (hasPort && !Number.isSafeInteger(number)) return 'its port is not a number'
  return sensitive({
    conn_type: typeof connType === 'string' ? connType : '',
    ...Object.fromEntries(texts),
    ...(number !== undefined && { port: number }),
    ...(extra !== undefined && { extra: exactExtra(stored.reveal()) ?? JSON.stringify(extra.reveal()) }),
  })
}

/**
 * Returns `extra` as JSON text, with its numbers exactly as stored. Returns undefined if the parsed connection's
 * `extra` is already exact. `record` must be a secret that Airflow can read as a connection.
 */
function exactExtra(record: JsonObject): string | undefined {
  const uri = [record['conn_uri'], record['uri']].find((one): one is string => typeof one === 'string' && one !== '')
  if (uri === undefined) return textOf(record['extra'])
  const json = pythonStrip(uri)
  const inner = parseJsonText(json) === undefined ? undefined : parseExactJson(json)
  if (isJsonObject(inner)) return exactExtra(inner)
  const text = uriExtraText(uri)
  return text === undefined || parseJsonText(text) === undefined || numbersSurvive(text) ? undefined : text
}

function textOf(extra: Json | undefined): string | undefined {
  return extra === undefined || typeof extra === 'string' ? extra : JSON.stringify(extra)
}
