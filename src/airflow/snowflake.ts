/** What differs between versions of the Snowflake provider, and between Snowflake's ways to log in. Pure. */
import { storedName } from './credential-fields.ts'
import { fromBase64, privateKeyIn } from './private-key.ts'
import { isAtLeast, parseVersion } from './versions.ts'
import { plenum } from '../base/findings/command-line.ts'

export interface InstalledAirflow {
  readonly version: string
  /** The version of apache-airflow-providers-snowflake, if known. */
  readonly snowflakeProvider?: string | undefined
}

/** The `authenticator` for a key. Drivers before version 5 choose it by themselves. */
export const KEY_AUTHENTICATOR = 'SNOWFLAKE_JWT'

type Encoding = 'PEM' | 'base64'

/**
 * Returns the only encoding of `private_key_content` that the provider reads, if there is one: PEM before 6.3, base64
 * before 6.11. Without the provider's version, assumes the one that was current when Airflow was released.
 */
export function requiredEncoding(airflow: InstalledAirflow | undefined): { only?: Encoding; isCertain: boolean } {
  if (airflow === undefined) return { isCertain: false }
  if (airflow.snowflakeProvider !== undefined) {
    const [major = 0, minor = 0] = airflow.snowflakeProvider.split('.').map(Number)
    if (isAtLeast([major, minor, 0], [6, 11, 0])) return { isCertain: true }
    return { only: isAtLeast([major, minor, 0], [6, 3, 0]) ? 'base64' : 'PEM', isCertain: true }
  }
  const version = parseVersion(airflow.version, 'airflow')
  if (isAtLeast(version, [3, 3, 0])) return { isCertain: false }
  if (isAtLeast(version, version[0] === 2 ? [2, 11, 0] : [3, 0, 2])) return { only: 'base64', isCertain: false }
  // Provider 6.3 cannot be installed on an Airflow older than 2.10.
  return { only: 'PEM', isCertain: !isAtLeast(version, [2, 10, 0]) }
}

export function decodeSnowflakeKey(text: string): { pem: string; encoding: Encoding } {
  return text.includes('-----') ? { pem: text, encoding: 'PEM' } : { pem: fromBase64(text) ?? '', encoding: 'base64' }
}

/**
 * Returns a key in the encoding that the provider reads. If that is uncertain, base64 stays as it is, and PEM gets the
 * encoding of the key that it replaces. Anything but a key is returned unchanged.
 */
export function encodeSnowflakeKey(text: string, airflow: InstalledAirflow | undefined, replaced = ''): string {
  const [given, old] = [decodeSnowflakeKey(text), decodeSnowflakeKey(replaced)]
  const { only, isCertain } = requiredEncoding(airflow)
  const usual = privateKeyIn(old.pem) === undefined ? (only ?? 'base64') : old.encoding
  const wanted = (isCertain ? only : undefined) ?? (given.encoding === 'base64' ? 'base64' : usual)
  const key = privateKeyIn(given.pem)
  if (key === undefined || wanted === given.encoding) return text
  return wanted === 'PEM' ? key.pem : btoa(key.pem)
}

export const SNOWFLAKE_PASSWORD = 'logs in to Snowflake with a password, which Snowflake is ending for service users'

export function snowflakeKeyAdvice(id: string): string {
  return `to move it to a key pair, add \`rotate: { by: snowflake }\` to the connection and run ${plenum(`rotate ${id}`)}`
}

/** Whether a connection logs in to Snowflake with a password alone. `textOf` returns a field's value, if it is known. */
export function usesSnowflakePassword(
  connType: string,
  present: readonly string[],
  textOf: (field: string) => string | undefined,
): boolean {
  const set = present.filter((field) => textOf(field) !== '')
  const has = (key: string) => storedName(`extra.${key}`, set) !== undefined
  // An `extra` whose keys are unknown may hold a private key.
  if (connType !== 'snowflake' || !set.includes('password') || set.includes('extra')) return false
  if (['private_key_content', 'private_key_file', 'refresh_token'].some(has)) return false
  // A programmatic access token, which is a JWT, is accepted in place of a password.
  if (/^eyJ[\w-]+\.[\w-]+\.[\w-]+$/.test(textOf('password') ?? '')) return false
  return !has('authenticator') || textOf('extra.authenticator')?.toLowerCase() === 'snowflake'
}
