/**
 * Settings for user sign-in: the hub's OIDC role, the policy that lets users change their own password, and session
 * lifetimes. Pure.
 */
import { markedPolicy } from './access.ts'
import type { Hub } from '../hub.ts'
import { peopleMount, personPolicyPrefix } from './people-policies.ts'

/**
 * Session tokens last one hour and can be renewed for up to eight hours. They are service tokens because batch tokens
 * cannot be revoked.
 */
export const SESSION = { token_ttl: 3600, token_max_ttl: 28_800, token_type: 'service' } as const

/**
 * The auth mount and policy of the administrator accounts that `plenum cluster harden` creates. The hub's other users
 * are on a separate mount, which the `operator` role can modify. If administrators were on that mount too, an operator
 * could take over their accounts.
 */
export const ADMINISTRATORS = { mount: 'userpass', policy: 'cluster-admin' } as const
export const DEFAULT_ADMIN = 'admin'

export function oidcRole({ name }: Pick<Hub, 'name'>): string {
  return `plenum-${name}`
}

export function personPolicy(hub: Pick<Hub, 'name'>, person: string): { readonly name: string; readonly text: string } {
  const text = markedPolicy(hub, `the person ${person}`, [
    {
      path: { exact: `auth/${peopleMount(hub)}/users/${person}/password` },
      capabilities: ['update'],
      parameters: { password: 'any' },
      why: 'set the own password',
    },
  ])
  return { name: `${personPolicyPrefix(hub)}${person}`, text }
}
