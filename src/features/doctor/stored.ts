/**
 * Lists the names of the connections and variables in Vault and in Airflow's database. No values are kept.
 *
 * Connects only to an address that the caller passes. An address from the project's files could point to an untrusted
 * server, which would then receive the user's token.
 */
import { openAirflowDatabase, parseDsn } from '../../airflow/db/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { type Definition, definitionsIn, type Facts, foldersOf, prefixOf, type VaultSecret } from './model/index.ts'
import { hasSnowflakePassword } from '../../hub/value-problems.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { listPlainSecrets, listSecrets, readPlainSecret, readSecret, type VaultClient } from '../../vault/index.ts'
import { endpointAt, openClient } from '../../core/runtime/endpoint.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { ambientTokens } from '../../core/runtime/connect.ts'
import { plenum } from '../../base/findings/command-line.ts'

const MAX_CONCURRENT_READS = 8

export async function withVaultFacts(facts: Facts, address: string, env: NodeJS.ProcessEnv): Promise<Facts> {
  const named = facts.backends.length > 0 ? facts.backends.flatMap(foldersOf) : facts.hubFolders
  const folders = [...new Map(named.map((folder) => [prefixOf(folder), folder])).values()]
  if (folders.length === 0)
    throw new CommandError('doctor-not-asked', 'no project file specifies which Vault folders Airflow reads', {
      hint: `omit --address; if the project has a plenum.yaml, run ${plenum('verify')} to check Vault`,
    })
  const endpoint = await endpointAt(address, '--address', env)
  const client = openClient(endpoint, ambientTokens(env, endpoint))
  try {
    const secrets = (await Promise.all(folders.map((folder) => secretsIn(client, folder)))).flat()
    return {
      ...facts,
      vaultSecrets: [...facts.vaultSecrets, ...secrets],
      definitions: [...facts.definitions, ...definitionsIn(secrets, folders)],
    }
  } finally {
    await client.close()
  }
}

async function secretsIn(
  client: VaultClient,
  { kind, mount, path, isVersioned }: Facts['hubFolders'][number],
): Promise<VaultSecret[]> {
  const folders = [path === '' ? '' : `${path}/`]
  const paths: string[] = []
  for (const folder of folders)
    for (const name of await (isVersioned ? listSecrets : listPlainSecrets)(client, mount, folder))
      (name.endsWith('/') ? folders : paths).push(`${folder}${name}`)
  const read = await mapBounded(paths, MAX_CONCURRENT_READS, async (one) => {
    const data = isVersioned
      ? await readSecret(client, mount, one).then((secret) => (secret.kind === 'found' ? secret.data : undefined))
      : await readPlainSecret(client, mount, one)
    return data === undefined
      ? []
      : [
          {
            path: `${mount}/${one}`,
            fields: Object.keys(data.reveal()),
            at: `${mount}/${one}`,
            isSnowflakePassword: hasSnowflakePassword({ kind, id: one }, data),
          },
        ]
  })
  return read.flat()
}

export async function withDatabaseFacts(facts: Facts, dsn: string): Promise<Facts> {
  const database = await openAirflowDatabase({ target: parseDsn(sensitive(dsn)), access: 'read' })
  const definitions: Definition[] = [...facts.definitions]
  try {
    await database.readRows((rows) => {
      for (const { table, key } of rows)
        definitions.push({ kind: table, id: key, store: 'database', at: `table ${table}` })
    })
  } finally {
    await database.close()
  }
  return { ...facts, definitions, isDatabaseRead: true }
}
