/** Requires the user's consent before Plenum uses a database server, or runs a `_cmd` setting, that a folder's files name. */
import { readDsn } from '../../airflow/db/dsn.ts'
import type { DatabaseTarget } from '../../airflow/db/index.ts'
import { isSecretName } from '../../airflow/detect/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { type ConsentOptions, type ConsentRequest, TRUST_HINT } from '../../core/runtime/consent.ts'
import { realPath } from '../../core/runtime/consent-records.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'
import { ImportError } from '../../sources/read/index.ts'

/** A SQLite file needs none, because nothing is sent. @throws {ImportError} 'address-untrusted' */
export async function requireDatabaseConsent(
  folder: string,
  target: DatabaseTarget,
  options: ConsentOptions & ProcessEnvOptions,
): Promise<void> {
  const request = databaseRequest(folder, target, processEnvOf(options))
  if (request === undefined || options.consent === undefined || (await options.consent.obtain(request))) return
  throw new ImportError(
    'address-untrusted',
    `did not connect to ${visible(request.target)}: you have not accepted it for this folder`,
    { hint: TRUST_HINT },
  )
}

/** The command itself is not shown, because it may contain a secret. */
export function commandRequest(folder: string, setting: string, command: string): ConsentRequest {
  return { folder, kind: 'command', target: `the command of ${setting}`, sends: [], detail: command }
}

function databaseRequest(folder: string, target: DatabaseTarget, env: NodeJS.ProcessEnv): ConsentRequest | undefined {
  const dsn = readDsn(target.dsn)
  if (dsn.kind === 'sqlite') return undefined
  const variables = variablesWithin(target.dsn.reveal(), env)
  const sends = [
    // The driver falls back on these by itself.
    ...(dsn.kind === 'postgres' && !dsn.password ? ['your PGPASSWORD or ~/.pgpass'] : []),
    ...variables.map(([name]) => `the variable ${name}`),
    ...(dsn.tls.cert === undefined ? [] : [`the client certificate ${realPath(dsn.tls.cert)}`]),
  ]
  // A file can also put a secret into the name of the host or the database.
  const label = variables.reduce((text, [name, value]) => text.replaceAll(value, () => `\${${name}}`), target.label)
  return { folder, kind: 'server', target: label, sends }
}

/**
 * The user's variables whose value is in the URL. Comparing values finds them however the files passed them on. Short
 * values would match by chance.
 */
function variablesWithin(url: string, env: NodeJS.ProcessEnv): [name: string, value: string][] {
  return Object.entries(env)
    .flatMap(([name, value = '']): [string, string][] =>
      value.length >= (isSecretName(name) ? 4 : 12) && url.includes(value) ? [[name, value]] : [],
    )
    .sort(([a], [b]) => (a < b ? -1 : 1))
}
