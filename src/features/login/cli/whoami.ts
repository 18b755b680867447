/** `plenum whoami`: prints the current user and their roles. */
import { table } from '../../../base/text/table.ts'
import { isoMinute } from '../../../base/text/time.ts'
import { describeHolder, type Identity, SOURCES } from '../../../core/runtime/identity.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { describeGrant } from '../../../core/people/grants.ts'
import { whoAmI } from '../whoami.ts'

const METHODS = { password: 'password', oidc: 'OIDC', approle: 'AppRole', jwt: 'JWT', token: 'token' } as const

export async function whoami(options: GlobalOptions, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const identity = await interruptible((signal) => whoAmI(hub, signal, screen))
  const rows = [
    ['User', describeHolder(identity)],
    ['Vault', `${identity.address} (environment ${hub.environment})`],
    ['Login', `${METHODS[identity.method]}, from ${SOURCES[identity.source]}`],
    ['Roles', describeRoles(identity)],
    ['Expires', describeExpiry(identity)],
  ]
  for (const line of table(rows)) screen.print(line)
  screen.document({
    ...identity,
    environment: hub.environment,
    expiresAt: identity.expiresAt ?? null,
  })
  return 0
}

export function describeRoles({ privilege, grants, policies }: Identity): string {
  const roles = [...(privilege === undefined ? [] : [privilege]), ...grants.map(describeGrant)]
  return roles.join(', ') || `no role in this hub (policies: ${policies.join(', ') || 'none'})`
}

export function describeExpiry({ expiresAt, renewable, source, method }: Identity): string {
  if (method === 'approle' && (source === 'embedded' || source === 'auth')) return 'each command logs in again'
  if (expiresAt === undefined) return 'never'
  const isRenewed = renewable && source === 'session'
  return `${isoMinute(expiresAt)}${isRenewed ? " (commands renew it, up to Vault's limit)" : ''}`
}
