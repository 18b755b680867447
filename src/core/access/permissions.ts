/** Computes the permissions that policies grant on an entry, using the server's own ACL code. */
import type { PersonRole } from '../../hub/access/people-roles.ts'
import type { Operation } from '../../server/logical/logical.ts'
import { type Acl, compileAcl } from '../../server/policy/acl.ts'
import type { Policy } from '../../server/policy/policy.ts'

export function aclOf(policies: readonly Policy[], now: number = Date.now()): Acl {
  const root = policies.find(({ name }) => name === 'root')
  return compileAcl(root ? [root] : policies, undefined, now)
}

/** Returns the policies that allow `operation` on `path`, or an empty list if it is denied. */
export function grantedBy(acl: Acl, operation: Operation, path: string): readonly string[] {
  const decision = acl.authorize({ operation, path, data: undefined, wrapTtlSeconds: undefined })
  return decision.allowed ? decision.grantedBy : []
}

/** The permission levels on an entry, strongest first. */
export const ENTRY_PERMISSIONS = ['change', 'read', 'replace', 'names'] as const
export type EntryPermission = (typeof ENTRY_PERMISSIONS)[number]

/** Maps each permission level to the equivalent user role. `--json` output shows the level, not the role. */
export const ROLE_OF: Readonly<Record<EntryPermission, PersonRole>> = {
  change: 'edit',
  read: 'read',
  replace: 'replace',
  names: 'review',
}

export function permissionOn(
  may: (operation: 'read' | 'update' | 'patch', path: string) => boolean,
  mount: string,
  path: string,
): EntryPermission | undefined {
  const data = `${mount}/data/${path}`
  const writes = may('update', data) || may('patch', data)
  if (may('read', data)) return writes ? 'change' : 'read'
  return writes ? 'replace' : may('read', `${mount}/metadata/${path}`) ? 'names' : undefined
}

/**
 * Returns the API paths that list the users, groups and roles of the given auth methods. These are the objects that can
 * have policies attached.
 */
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
