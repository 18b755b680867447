/** Describes the systemd unit for `plenum sync`, and keeps the database's secrets out of the unit file. */
import { dirname, resolve } from 'node:path'
import { readDsn } from '../../airflow/db/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import type { ServiceJob } from '../../core/schedule/write.ts'
import { databaseOf } from '../import/index.ts'
import type { SyncOptions } from './options.ts'
import { plenum } from '../../base/findings/command-line.ts'

const DSN_VARIABLES = { '--dsn': 'PLENUM_IMPORT_DSN', '--write-dsn': 'PLENUM_IMPORT_WRITE_DSN' }
/**
 * Environment variables that select Airflow's database or decrypt its rows. The systemd service needs the same
 * variables as this shell, or it would sync a different database.
 */
const SECRET_VARIABLE =
  /^PLENUM_IMPORT_(?:WRITE_)?DSN$|^AIRFLOW__(?:CORE|DATABASE)__(?:SQL_ALCHEMY_(?:CONN|SCHEMA)|FERNET_KEY)/

/**
 * Describes the sync service without connecting to anything. `argv` is the command line that the unit will run.
 * @throws {CommandError | ImportError}
 */
export async function describeSyncService(options: SyncOptions, argv: readonly string[]): Promise<ServiceJob> {
  for (const [flag, variable] of Object.entries(DSN_VARIABLES))
    if (argv.some((word, at) => (word.startsWith(`${flag}=`) || argv[at - 1] === flag) && hasSecret(word)))
      throw usageError(
        `the ${flag} URL contains a password, and systemd unit files are readable by all users`,
        `set ${variable} instead, both in this shell and in the service's environment file`,
      )
  const { target } = await databaseOf(options)
  const [read, write] = [readDsn(target.dsn), readDsn(options.writeDsn ? sensitive(options.writeDsn) : target.dsn)]
  const sockets = [read, write].flatMap((dsn) =>
    dsn.kind === 'sqlite' ? dsn.path : dsn.endpoints.flatMap(({ kind, path }) => (kind === 'socket' ? path : [])),
  )
  const env = processEnvOf(options)
  return {
    name: 'sync',
    summary: "Keep Vault in sync with Airflow's database",
    login: { role: 'sync', fix: `run ${plenum('credentials renew sync')}` },
    // The whole folder must be writable because SQLite creates its journal next to the database file.
    writable: options.bothWays === true && write.kind === 'sqlite' ? [dirname(resolve(write.path))] : [],
    reads: sockets,
    variables: Object.keys(env).filter((name) => SECRET_VARIABLE.test(name) && env[name] !== ''),
  }
}

/**
 * Returns whether a URL contains a secret, either as its password or in a query parameter such as `sslpassword=` (used
 * by Python drivers).
 */
function hasSecret(url: string): boolean {
  return /:\/\/[^/]*:.*@|[?&][^=&]*(?:pass|pwd|token|secret|%)[^=&]*=/is.test(url)
}
