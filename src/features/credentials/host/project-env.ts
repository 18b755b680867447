/** Reads Vault with one of a host's roles. The env file of a compose service is read with its own project's. */
import { sensitive } from '../../../base/sensitive/index.ts'
import { type EnvContent, type ListedEnv, readOwnEnv } from '../../../core/env-files/container-env.ts'
import type { HostLogin } from '../../../core/hosts/login-file.ts'
import { hostConnection } from '../../../core/hosts/session.ts'
import type { Credentials } from '../../../core/runtime/credential-files.ts'
import { AUTH_MOUNT } from '../../../hub/index.ts'
import { appRoleToken, revokeSelf, VaultClient } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'
import type { HostEnv } from '../../../core/hosts/order.ts'
import { readList } from '../../../core/apply/env-var-lists.ts'
import { variablesOfService } from '../../../core/env-files/list-lines.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** What the env files should contain. */
export type EnvTexts = ReadonlyMap<ListedEnv, EnvContent['text']>

export const isProjectRole = (short: string): boolean => short.startsWith('project-')

/** Pass only credentials that are known to be valid, because rejected logins lock the role. @throws {VaultError} */
export function asRole<T>(
  { vault }: HostLogin,
  { roleId, secretId }: Credentials,
  work: (client: VaultClient) => Promise<T>,
): Promise<T> {
  const tokens = appRoleToken({ mount: AUTH_MOUNT, roleId: sensitive(roleId), secretId, now: Date.now })
  return withClient(new VaultClient({ ...hostConnection(vault), tokens }), work)
}

/** @throws {CommandError | VaultError} */
export function readAsProject(
  login: HostLogin,
  credentials: Credentials,
  env: HostEnv,
  signal: AbortSignal,
): Promise<EnvContent & { readonly env: ListedEnv }> {
  return asRole(login, credentials, async (client) => {
    const { hub: name, mount } = login
    const lines = env.list && (await readList({ client, hub: { name, vault: { mount } }, signal }, env.list))
    if (env.list !== undefined && !lines)
      throw new CommandError('hub-unpublished', `Vault has no list at ${env.list}: run ${plenum('apply')}`)
    const listed = lines ? { ...env, variables: variablesOfService(lines, env.service) } : env
    const content = await readOwnEnv({ client, mount, signal }, listed)
    await revokeSelf(client, signal)
    return { ...content, env: listed }
  })
}
