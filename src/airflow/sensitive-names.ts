/**
 * Recognises the names that Airflow treats as sensitive. If the name of a variable or an `extra` key contains one of
 * the keywords below, Airflow masks the value in its logs and UI. The keywords come from Airflow 3.3.2. Airflow 2.11.2
 * has fewer.
 *
 * A secret whose name contains none of the keywords is not detected.
 */

const PARTS = [
  'access_key',
  'access_token',
  'api_key',
  'apikey',
  'auth_header',
  'authorization',
  'bearer',
  'connection_string',
  'dsn',
  'keyfile_dict',
  'passphrase',
  'passwd',
  'password',
  'private_key',
  'proxies',
  'proxy',
  'secret',
  'service_account',
  'service_key',
  'token',
  'webhook_url',
] as const

/** The minor release of Airflow 3 that added each keyword. */
const ADDED: Readonly<Record<string, number>> = {
  access_key: 2,
  connection_string: 2,
  auth_header: 3,
  bearer: 3,
  dsn: 3,
  service_key: 3,
  webhook_url: 3,
}

/**
 * Checks whether an Airflow release masks this name. `added` lists the extra keywords from `[core]
 * sensitive_var_conn_names`.
 */
export function isMaskedBy(release: string, name: string, added: readonly string[]): boolean {
  const [major = 0, minor = 0] = release.split('.').map(Number)
  const parts = PARTS.filter((part) => major > 3 || (ADDED[part] ?? 0) <= (major === 3 ? minor : 0))
  return hasPart(name, [...parts, ...added])
}

/**
 * Checks whether the name contains a sensitive keyword. Case is ignored and punctuation is treated as `_`, so
 * `X-API-Key` matches `api_key`.
 */
export function isSensitiveName(name: string): boolean {
  return hasPart(name, PARTS)
}

function hasPart(name: string, parts: readonly string[]): boolean {
  const normal = name
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_]+/gu, '_')
  return parts.some((part) => normal.includes(part))
}
