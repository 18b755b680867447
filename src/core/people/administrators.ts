/**
 * Finds a cluster's administrators, including those whose access was revoked. Other users of the same auth mount are
 * omitted.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { ADMINISTRATORS, personPolicy } from '../../hub/index.ts'
import { listPolicies, listUsers, readAuthMounts, readUserPolicies } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { PeopleVault } from './context.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Administrator {
  readonly name: string
  readonly policies: readonly string[]
  /**
   * False if the administrator's access was revoked. Becomes true again when `plenum cluster harden` sets a new
   * password.
   */
  readonly canSignIn: boolean
}

export const asAdministrator = (): string =>
  `run ${plenum('login --admin')}, then run this command again as an administrator`

/** Returns the administrators, or `hidden` if there may be administrators that this token cannot see. */
export async function readAdministrators({ hub, client, signal }: PeopleVault): Promise<Administrator[] | 'hidden'> {
  const { mount, policy } = ADMINISTRATORS
  const found = await unlessDenied(async () => {
    if ((await readAuthMounts(client, signal)).get(`${mount}/`)?.type !== 'userpass') return []
    return mapBounded(await listUsers(client, mount, signal), client.pace, async (name) => {
      const policies = (await readUserPolicies(client, { mount, name }, signal)) ?? []
      const canSignIn = policies.includes(policy)
      return canSignIn || policies.includes(personPolicy(hub, name).name) ? [{ name, policies, canSignIn }] : []
    })
  })
  if (found !== 'hidden') return found.flat()
  const policies = await unlessDenied(() => listPolicies(client, signal))
  return policies === 'hidden' || policies.includes(policy) ? 'hidden' : []
}

export function notChecked(who: string): string {
  return `could not check whether ${who} is an administrator: this token may not read auth/${ADMINISTRATORS.mount}`
}
