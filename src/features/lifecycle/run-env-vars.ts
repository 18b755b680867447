/**
 * Gives the command of `plenum run` the variables under `env_vars`. Plenum sets them itself, because the command need
 * not be Airflow. An Airflow still loads the module, which masks the values in its logs.
 */
import { DELIVERED_VARIABLE } from '../../airflow/env-vars.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import type { AirflowLogin } from '../../core/credentials/airflow-login.ts'
import { writeClientFiles } from '../../core/credentials/client-file.ts'
import { deliveredMark, envVarsFiles } from '../../core/credentials/env-vars-files.ts'
import { listedVariables } from '../../core/env-files/declared.ts'
import { connect } from '../../core/runtime/connect.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { readAsRole } from '../../core/verify/lookup.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import { withClient } from '../../vault/with-client.ts'
import { findMemoryDisk, type PreparedProgramEnv, prepareProgramEnv } from '../services/index.ts'

/** @throws {CommandError | VaultError} */
export async function withEnvVars(
  hub: OpenHub,
  { env, role, own, folder }: AirflowLogin,
  { endpoint, observer, signal }: OperationOptions & { readonly endpoint: Endpoint },
): Promise<PreparedProgramEnv> {
  const listed = listedVariables(hub.hub, role.purpose)
  if (listed.length === 0) return { env, removeFiles: () => undefined }
  const entries = await withClient(
    connect(hub, { as: own === undefined ? role : 'operator', endpoint }),
    async (client) => {
      const read = readAsRole(client, hub.hub.vault.mount, signal, 'use')
      const paths = [...new Set(listed.map(({ path }) => path))]
      return new Map(await mapBounded(paths, client.pace, async (path) => [path, await read(path)] as const))
    },
  )
  const fields = listed.flatMap(({ name, path, keys, isFile }) => {
    const read = entries.get(path)
    const value = typeof read === 'object' && read.kind === 'found' ? textAtKeys(read.data, keys) : undefined
    if (value !== undefined)
      return { secret: path, field: keys.join('.'), value, isBinary: false, listed: { name, isFile } }
    const why =
      read === 'denied'
        ? `${own === undefined ? `role ${role.name}` : 'your login'} may not read ${path}`
        : 'Vault has no value for it'
    warn(observer, `${name} is not set, because ${why}`, 'run `plenum verify`')
    return []
  })
  const delivered = listed.filter(({ name }) => fields.some((one) => one.listed.name === name))
  writeClientFiles(envVarsFiles(folder, delivered))
  const inherited = {
    ...Object.fromEntries(Object.entries(env).filter(([name]) => !listed.some((one) => one.name === name))),
    [DELIVERED_VARIABLE]: deliveredMark(delivered),
  }
  return prepareProgramEnv(fields, inherited, { filesIn: findMemoryDisk(env) ?? folder })
}
