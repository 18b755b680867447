/** What policies allow on an entry, decided by the server's own code. The web page and the command share this. */
import type { PersonRole } from '../../hub/people-roles.ts'
import { type AccessOperation, type Acl, compileAcl } from '../../server/policy/acl.ts'
import type { Policy } from '../../server/policy/policy.ts'

export function aclOf(policies: readonly Policy[], now: number = Date.now()): Acl {
  const root = policies.find(({ name }) => name === 'root')
  return compileAcl(root ? [root] : policies, undefined, now)
}

/** The policies that allow it. None if it is denied. */
export function grantedBy(acl: Acl, operation: AccessOperation, path: string): readonly string[] {
  const decision = acl.authorize({ operation, path, data: undefined, wrapTtlSeconds: undefined })
  return decision.allowed ? decision.grantedBy : []
}

/** The strongest comes first. */
export const RIGHTS = ['change', 'read', 'replace', 'names'] as const
export type EntryRight = (typeof RIGHTS)[number]

/** The role of people that allows the same. The keys remain for `--json`. */
export const ROLE_OF: Readonly<Record<EntryRight, PersonRole>> = {
  change: 'edit',
  read: 'read',
  replace: 'replace',
  names: 'review',
}

export function rightOn(
  may: (operation: 'read' | 'update' | 'patch', path: string) => boolean,
  mount: string,
  path: string,
): EntryRight | undefined {
  const data = `${mount}/data/${path}`
  const writes = may('update', data) || may('patch', data)
  if (may('read', data)) return writes ? 'change' : 'read'
  return writes ? 'replace' : may('read', `${mount}/metadata/${path}`) ? 'names' : undefined
}

/** Where a Vault with these auth methods lists those who hold policies. */
export function holderFolders(
  methods: Iterable<readonly [string, { readonly type: string }]>,
): { folder: string; kind: string }[] {
  const folders = [...methods].flatMap(([mount, { type }]) => {
    if (type === 'token') return []
    const people = { folder: `auth/${mount}users`, kind: 'person' }
    if (type === 'ldap' || type === 'okta') return [people, { folder: `auth/${mount}groups`, kind: 'group' }]
    return type === 'userpass'
      ? people
      : { folder: `auth/${mount}role`, kind: type === 'approle' ? 'AppRole' : `${type} role` }
  })
  return [...folders, { folder: 'identity/group/name', kind: 'group' }]
}
