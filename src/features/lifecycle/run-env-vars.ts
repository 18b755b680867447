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
import { dotenvCheckOf } from '../../core/runtime/ignored-dotenv.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { readAsRole } from '../../core/verify/lookup.ts'
import { unsetHint } from '../../hub/external.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import { withClient } from '../../vault/with-client.ts'
import { findMemoryDisk, type PreparedProgramEnv, prepareProgramEnv } from '../services/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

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
  const checkDotenv = dotenvCheckOf(hub)
  const fields = listed.flatMap(({ name, path, keys, isFile }) => {
    const read = entries.get(path)
    const value = typeof read === 'object' && read.kind === 'found' ? textAtKeys(read.data, keys) : undefined
    const ignored = value && checkDotenv({ name, path }, value)
    if (ignored !== undefined) warn(observer, ignored.text, ignored.hint)
    if (value !== undefined)
      return { secret: path, field: keys.join('.'), value, isBinary: false, listed: { name, isFile } }
    const reader = own === undefined ? `role ${role.name}` : 'your login'
    if (read !== 'denied')
      warn(observer, `${name} is not set, because Vault has no value for it`, unsetHint(hub.hub, { name, path }))
    else warn(observer, `${name} is not set, because ${reader} may not read ${path}`, `run ${plenum('verify')}`)
    return []
  })
  const found = new Set(fields.map((one) => one.listed.name))
  const delivered = listed.filter(({ name }) => found.has(name))
  writeClientFiles(envVarsFiles(folder, { variables: delivered }))
  const unset = new Set(listed.flatMap(({ name }) => (found.has(name) ? [] : name)))
  const inherited = {
    ...Object.fromEntries(Object.entries(env).filter(([name]) => !unset.has(name))),
    [DELIVERED_VARIABLE]: deliveredMark({ variables: delivered }),
  }
  const prepared = prepareProgramEnv(fields, inherited, { filesIn: findMemoryDisk(env) ?? folder, existing: 'replace' })
  for (const { name, path } of listed)
    if (hub.env.get(name) && hub.env.get(name) !== prepared.env[name])
      warn(
        observer,
        `${name} from your shell is ${unset.has(name) ? 'not passed on' : "replaced with Vault's value"}`,
        `to store your value, ${unsetHint(hub.hub, { name, path })}`,
      )
  return prepared
}
