/** The names of the Vault roles with which hosts renew their own credentials. `plenum plan` does not include them. */
import { namePrefix } from './access-policies.ts'
import type { Hub } from './hub.ts'

export const HOST_PURPOSES = ['airflow', 'maintenance'] as const

export type HostPurpose = (typeof HOST_PURPOSES)[number]

export interface HostName {
  readonly purpose: HostPurpose
  readonly host: string
}

/** Lower case only, because Vault lower-cases the names of roles and policies. */
export const HOST_NAME: RegExp = /^[a-z0-9](?:[a-z0-9.-]{0,98}[a-z0-9])?$/

/** Returns the name of a host's AppRole role. Its policy has the same name. */
export function hostRoleName(hub: Pick<Hub, 'name'>, { purpose, host }: HostName): string {
  return `${namePrefix(hub)}host.${purpose}.${host}`
}

/** The inverse of `hostRoleName`. A hub's name has no dot, so another hub's role never matches. */
export function hostOfRole(hub: Pick<Hub, 'name'>, name: string): HostName | undefined {
  for (const purpose of HOST_PURPOSES) {
    const prefix = hostRoleName(hub, { purpose, host: '' })
    if (name.startsWith(prefix)) return { purpose, host: name.slice(prefix.length) }
  }
  return undefined
}
