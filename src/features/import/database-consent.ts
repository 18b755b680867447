/**
 * Asks for the user's consent before Plenum connects to a database server or runs a `_cmd` command. Consent is needed
 * when the server or command comes from the files being imported, which may be untrusted.
 */
import { readDsn } from '../../airflow/db/dsn.ts'
import type { DatabaseTarget } from '../../airflow/db/index.ts'
import { isSecretName } from '../../airflow/detect/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { realPath } from '../../base/system/programs.ts'
import { type ConsentOptions, type ConsentRequest, TRUST_HINT } from '../../core/runtime/consent.ts'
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
    `did not connect to ${visible(request.target)}: this folder's files specify that server, and you have not approved it`,
    { hint: TRUST_HINT },
  )
}

/**
 * Requires consent to run a compose project's images, whose files decide what the containers can reach on this machine.
 * @throws {ImportError} 'address-untrusted'
 */
export async function requireContainerConsent(
  folder: string,
  { consent }: ConsentOptions,
  purpose = "reach Airflow's database",
): Promise<void> {
  const target = `the compose project's containers to ${purpose}`
  if (consent === undefined || (await consent.obtain({ folder, kind: 'command', target, sends: [] }))) return
  throw new ImportError('address-untrusted', "you have not approved the use of this folder's containers", {
    hint: TRUST_HINT,
  })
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
  // The label shows the URL's host and database name. A project file could put a secret there with a reference such as
  // `${TOKEN}`, so mask the values of the user's environment variables.
  const label = variables.reduce((text, [name, value]) => text.replaceAll(value, () => `\${${name}}`), target.label)
  return { folder, kind: 'server', target: label, sends }
}

/**
 * Returns the user's environment variables whose values appear in the URL. Searches for the values because a project
 * file can refer to a variable with many different syntaxes. Short values are ignored, because they could match by
 * chance.
 */
function variablesWithin(url: string, env: NodeJS.ProcessEnv): [name: string, value: string][] {
  return Object.entries(env)
    .flatMap(([name, value = '']): [string, string][] =>
      value.length >= (isSecretName(name) ? 4 : 12) && url.includes(value) ? [[name, value]] : [],
    )
    .sort(([a], [b]) => (a < b ? -1 : 1))
}
