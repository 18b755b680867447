/** Reads the env files of a host's compose services, each with its own project's role. */
import { sensitive } from '../../../base/sensitive/index.ts'
import { type EnvContent, type ListedEnv, readContainerEnv } from '../../../core/env-files/container-env.ts'
import type { HostLogin } from '../../../core/hosts/login-file.ts'
import { hostConnection } from '../../../core/hosts/session.ts'
import type { Credentials } from '../../../core/runtime/credential-files.ts'
import { AUTH_MOUNT } from '../../../hub/index.ts'
import { appRoleToken, revokeSelf, VaultClient } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'

/** What the env files should contain. */
export type EnvTexts = ReadonlyMap<ListedEnv, EnvContent['text']>

export const isProjectRole = (short: string): boolean => short.startsWith('project-')

/** Pass only credentials that are known to be valid, because rejected logins lock the role. @throws {VaultError} */
export function readAsProject(
  { vault, mount }: HostLogin,
  { roleId, secretId }: Credentials,
  env: ListedEnv,
  signal: AbortSignal,
): Promise<EnvContent> {
  const tokens = appRoleToken({ mount: AUTH_MOUNT, roleId: sensitive(roleId), secretId, now: Date.now })
  return withClient(new VaultClient({ ...hostConnection(vault), tokens }), async (client) => {
    const content = await readContainerEnv({ client, mount, signal }, env)
    await revokeSelf(client, signal)
    return content
  })
}
