/**
 * The files in a folder can specify a database server or a `_cmd` setting. This module requires the user's consent
 * before Plenum connects to such a server or runs such a command.
 */
import { readDsn } from '../../airflow/db/dsn.ts'
import type { DatabaseTarget } from '../../airflow/db/index.ts'
import { isSecretName } from '../../airflow/detect/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { type ConsentOptions, type ConsentRequest, TRUST_HINT } from '../../core/runtime/consent.ts'
import { realPath } from '../../core/runtime/consent-records.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'
import { ImportError } from '../../sources/read/index.ts'

/**
 * Requires consent to connect to the database. SQLite needs no consent, because nothing is sent over the network.
 * @throws {ImportError} 'address-untrusted'
 */
export async function requireDatabaseConsent(
  folder: string,
  target: DatabaseTarget,
  options: ConsentOptions & ProcessEnvOptions,
): Promise<void> {
  const request = databaseRequest(folder, target, processEnvOf(options))
  if (request === undefined || options.consent === undefined || (await options.consent.obtain(request))) return
  throw new ImportError(
    'address-untrusted',
    `did not connect to ${visible(request.target)}: you have not approved this server for this folder`,
    { hint: TRUST_HINT },
  )
}

/** Builds the consent request for a `_cmd` setting. The command is not displayed, because it may contain a secret. */
export function commandRequest(folder: string, setting: string, command: string): ConsentRequest {
  return { folder, kind: 'command', target: `the command of ${setting}`, sends: [], detail: command }
}

function databaseRequest(folder: string, target: DatabaseTarget, env: NodeJS.ProcessEnv): ConsentRequest | undefined {
  const dsn = readDsn(target.dsn)
  if (dsn.kind === 'sqlite') return undefined
  const variables = variablesWithin(target.dsn.reveal(), env)
  const sends = [
    // If the URL has no password, the PostgreSQL driver automatically uses the user's PGPASSWORD or ~/.pgpass.
    ...(dsn.kind === 'postgres' && !dsn.password ? ['your PGPASSWORD or ~/.pgpass'] : []),
    ...variables.map(([name]) => `the variable ${name}`),
    ...(dsn.tls.cert === undefined ? [] : [`the client certificate ${realPath(dsn.tls.cert)}`]),
  ]
  // Mask the values of environment variables in the label. The label shows the host and database name, and a file can
  // insert a secret from the user's environment into either of them.
  const label = variables.reduce((text, [name, value]) => text.replaceAll(value, () => `\${${name}}`), target.label)
  return { folder, kind: 'server', target: label, sends }
}

/**
 * Returns the user's environment variables whose values appear in the URL. Searching by value finds a variable
 * regardless of how the files inserted it into the URL. Short values are ignored, because they could match by chance.
 */
function variablesWithin(url: string, env: NodeJS.ProcessEnv): [name: string, value: string][] {
  return Object.entries(env)
    .flatMap(([name, value = '']): [string, string][] =>
      value.length >= (isSecretName(name) ? 4 : 12) && url.includes(value) ? [[name, value]] : [],
    )
    .sort(([a], [b]) => (a < b ? -1 : 1))
}
