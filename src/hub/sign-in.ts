/** What people sign in with: the hub's OIDC role, the policy for one's own password, and how long a session lasts. Pure. */
import { markedPolicy } from './access.ts'
import type { Hub } from './hub.ts'
import { peopleMount, personPolicyPrefix } from './people-policies.ts'

/** A token lasts an hour, and with renewals a working day. It is a service token, because only those can be revoked. */
export const SESSION = { token_ttl: 3600, token_max_ttl: 28_800, token_type: 'service' } as const

/** Where `plenum cluster harden` creates administrators. Not the mount of the hub's people, which the operator may change. */
export const ADMINISTRATORS = { mount: 'userpass', policy: 'cluster-admin' } as const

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
