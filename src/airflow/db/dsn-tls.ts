/**
 * Reads the TLS options of a database URL, which are those of the Python drivers, and the certificate files that they
 * name.
 *
 * The default is that of libpq and libmysqlclient: TLS where the server has it, otherwise clear text, and the
 * certificate is not checked. A CA file makes it checked for MySQL, and for PostgreSQL with `sslmode=require`.
 */
import { readBytes, textWithGaps } from '../../base/text/index.ts'
import { AirflowDatabaseError } from './errors.ts'

/**
 * `prefer`: clear text when the server has no TLS. `require`: always encrypted, but the certificate is not checked.
 * `verify-ca`: the certificate is checked, but not the name in it.
 */
export type TlsMode = 'disable' | 'prefer' | 'require' | 'verify-ca' | 'verify-full'

export interface TlsWish {
  readonly mode: TlsMode
  /** Paths of PEM files. */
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
  // asyncpg and pg8000 take these too.
  ['true', 'require'],
  ['false', 'disable'],
])

/**
 * @throws {AirflowDatabaseError} 'import-dsn' for an unknown mode, as it may have been meant to protect the connection.
 */
export function postgresTls(query: URLSearchParams): TlsWish {
  const name = query.get('sslmode') ?? query.get('ssl') ?? 'prefer'
  const asked = POSTGRES_MODES.get(name.toLowerCase())
  if (asked === undefined) throw unknownMode('sslmode', POSTGRES_MODES)
  const root = query.get('sslrootcert')
  const system = root === 'system'
  const ca = root === null || root === '' || system ? undefined : root
  // libpq: with a root certificate `require` checks the chain, and `system` checks everything.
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

export function mysqlTls(query: URLSearchParams): TlsWish {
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
  return new AirflowDatabaseError(
    'import-dsn',
    `the database URL cannot be used: its ${name} is not one that the driver knows`,
    {
      hint: `it is one of ${[...modes.keys()].join(', ')}`,
    },
  )
}

/** The contents of the files that the URL names. @throws {AirflowDatabaseError} 'import-database-tls' */
export function readTlsFiles({ ca, cert, key }: TlsWish): Partial<Record<'ca' | 'cert' | 'key', string>> {
  return {
    ...(ca === undefined ? {} : { ca: readPem('CA', ca) }),
    ...(cert === undefined ? {} : { cert: readPem('client certificate', cert) }),
    ...(key === undefined ? {} : { key: readPem('client key', key) }),
  }
}

function readPem(what: string, path: string): string {
  try {
    return textWithGaps({ bytes: readBytes(path) })
  } catch (cause) {
    throw new AirflowDatabaseError(
      'import-database-tls',
      `the ${what} file of the database URL cannot be read: ${path}`,
      {
        hint: 'is the path right here, outside of the container that Airflow runs in?',
        cause,
      },
    )
  }
}
