/**
 * Parses the TLS options in a database URL, and reads the certificate files that the options refer to. The option names
 * are those of the Python drivers.
 *
 * The default is the same as in libpq and libmysqlclient: use TLS if the server supports it, fall back to plaintext,
 * and do not verify the certificate. For MySQL, specifying a CA file turns on verification. For PostgreSQL, a CA file
 * together with `sslmode=require` does the same.
 */
import { readBytes, decodeLossy } from '../../base/text/index.ts'
import { AirflowDatabaseError } from './errors.ts'

/**
 * `prefer` falls back to plaintext if the server has no TLS. `require` always encrypts but does not verify the
 * certificate. `verify-ca` verifies the certificate but not the host name.
 */
export type TlsMode = 'disable' | 'prefer' | 'require' | 'verify-ca' | 'verify-full'

export interface DsnTlsOptions {
  readonly mode: TlsMode
  /** `ca`, `cert` and `key` are paths of PEM files. */
  readonly ca: string | undefined
  readonly cert: string | undefined
  readonly key: string | undefined
}

const POSTGRES_MODES: ReadonlyMap<string, TlsMode> = new Map([
  ['disable', 'disable'],
  ['allow', 'prefer'],
  ['prefer', 'prefer'],
  ['require', 'require'],
  ['verify-ca', 'verify-ca'],
  ['verify-full', 'verify-full'],
  // asyncpg and pg8000 also accept these values.
  ['true', 'require'],
  ['false', 'disable'],
])

/**
 * Parses the TLS options of a PostgreSQL URL.
 * @throws {AirflowDatabaseError} 'import-dsn' for an unknown mode, because ignoring it could leave the connection
 * unprotected.
 */
export function postgresTls(query: URLSearchParams): DsnTlsOptions {
  const name = query.get('sslmode') ?? query.get('ssl') ?? 'prefer'
  const asked = POSTGRES_MODES.get(name.toLowerCase())
  if (asked === undefined) throw unknownMode('sslmode', POSTGRES_MODES)
  const root = query.get('sslrootcert')
  const system = root === 'system'
  const ca = root === null || root === '' || system ? undefined : root
  // As in libpq, `require` with a root certificate verifies the certificate chain. `sslrootcert=system` verifies both
  // the chain and the host name.
  const mode = system ? 'verify-full' : asked === 'require' && ca !== undefined ? 'verify-ca' : asked
  return { mode, ca, cert: query.get('sslcert') || undefined, key: query.get('sslkey') || undefined }
}

const MYSQL_MODES: ReadonlyMap<string, TlsMode> = new Map([
  ['disabled', 'disable'],
  ['preferred', 'prefer'],
  ['required', 'require'],
  ['verify_ca', 'verify-ca'],
  ['verify_identity', 'verify-full'],
])

export function mysqlTls(query: URLSearchParams): DsnTlsOptions {
  const ca = query.get('ssl_ca') || undefined
  return {
    mode: mysqlMode(query, ca),
    ca,
    cert: query.get('ssl_cert') || undefined,
    key: query.get('ssl_key') || undefined,
  }
}

function mysqlMode(query: URLSearchParams, ca: string | undefined): TlsMode {
  const name = query.get('ssl_mode')
  const named = name === null ? undefined : MYSQL_MODES.get(name.toLowerCase())
  if (name !== null && named === undefined) throw unknownMode('ssl_mode', MYSQL_MODES)
  if (named !== undefined) return named
  if (isTrue(query, 'ssl_disabled')) return 'disable'
  if (isTrue(query, 'ssl_verify_identity') || isTrue(query, 'ssl_check_hostname')) return 'verify-full'
  if (ca !== undefined || isTrue(query, 'ssl_verify_cert')) return 'verify-ca'
  return isTrue(query, 'ssl') ? 'require' : 'prefer'
}

function isTrue(query: URLSearchParams, name: string): boolean {
  return /^(?:true|1|yes)$/i.test(query.get(name) ?? '')
}

function unknownMode(name: string, modes: ReadonlyMap<string, TlsMode>): AirflowDatabaseError {
  return new AirflowDatabaseError('import-dsn', `cannot use the database URL: unsupported ${name} value`, {
    hint: `use one of: ${[...modes.keys()].join(', ')}`,
  })
}

/** Reads the certificate and key files that the URL specifies. @throws {AirflowDatabaseError} 'import-database-tls' */
export function readTlsFiles({ ca, cert, key }: DsnTlsOptions): Partial<Record<'ca' | 'cert' | 'key', string>> {
  return {
    ...(ca === undefined ? {} : { ca: readPem('CA', ca) }),
    ...(cert === undefined ? {} : { cert: readPem('client certificate', cert) }),
    ...(key === undefined ? {} : { key: readPem('client key', key) }),
  }
}

function readPem(what: string, path: string): string {
  try {
    return decodeLossy({ bytes: readBytes(path) })
  } catch (cause) {
    throw new AirflowDatabaseError(
      'import-database-tls',
      `cannot read the ${what} file specified in the database URL: ${path}`,
      {
        hint: "check that the path is valid on this machine, not only inside Airflow's container",
        cause,
      },
    )
  }
}
