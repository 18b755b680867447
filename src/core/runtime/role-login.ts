/** Logs in with the credentials that Plenum has issued to a role. */
import { AUTH_MOUNT } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { appRoleToken, type TokenProvider } from '../../vault/index.ts'
import type { Credentials } from './credential-files.ts'

export function tokensOf({ roleId, secretId }: Credentials, mount: string = AUTH_MOUNT): TokenProvider {
  return appRoleToken({ mount, roleId: sensitive(roleId), secretId, now: Date.now })
}
