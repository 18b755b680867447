/** Lists the people, administrators and groups that currently have access to a hub in Vault. */
import { unlessDenied } from '../apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  ADMINISTRATORS,
  type Grant,
  hasDenial,
  oidcRole,
  type PeopleHub,
  peopleMount,
  personPolicyPrefix,
} from '../../hub/index.ts'
import {
  findGroup,
  listUsers,
  readAuthMounts,
  readPolicy,
  readRole,
  readUserPolicies,
  VaultError,
} from '../../vault/index.ts'
import { readAdministrators } from './administrators.ts'
import { grantNamed } from './grants.ts'
import { groupsOf } from './oidc-role.ts'
import type { PeopleVault } from './context.ts'

export interface Holder {
  readonly kind: 'person' | 'administrator' | 'group'
  readonly name: string
  /** The auth method's path under `auth/`. */
  readonly mount: string
  readonly grants: readonly Grant[]
  /** Policies that were granted outside Plenum, and policies of projects that no longer exist in the hub. */
  readonly otherPolicies: readonly string[]
  /** Set while `plenum revoke person:NAME` is in force, if the token may read the user's own policy. */
  readonly isRevoked?: true
}

export interface People {
  readonly holders: readonly Holder[]
  /**
   * The auth methods for which this token may not list groups or administrators. Contains `*` if the token may not even
   * list the auth methods.
   */
  readonly hidden: readonly string[]
}

/** Reads who has access to the hub. @throws {CommandError | VaultError} */
export async function readPeople(at: PeopleVault, isConfined: boolean): Promise<People> {
  const read = () => readAuthMounts(at.client, at.signal)
  const methods = await (isConfined ? unlessDenied(read) : read())
  if (methods === 'hidden') return { holders: await persons(at).catch(noneWithoutMount), hidden: ['*'] }
  const holders = methods.get(`${peopleMount(at.hub)}/`)?.type === 'userpass' ? await persons(at) : []
  const hidden: string[] = []
  const administrators = await readAdministrators(at)
  if (administrators === 'hidden') hidden.push(ADMINISTRATORS.mount)
  else
    for (const { name, policies } of administrators)
      holders.push({
        kind: 'administrator',
        name,
        mount: ADMINISTRATORS.mount,
        ...(await accessOfUser(at, name, policies)),
      })
  for (const [path, { type, accessor }] of methods) {
    if (type !== 'oidc') continue
    const mount = path.slice(0, -1)
    const seen = await unlessDenied(() => groups(at, mount, accessor))
    if (seen === 'hidden') hidden.push(mount)
    else holders.push(...seen)
  }
  return { holders, hidden }
}

function noneWithoutMount(error: unknown): Holder[] {
  if (error instanceof VaultError && error.code === 'vault-not-found') return []
  throw error
}

async function persons(at: PeopleVault): Promise<Holder[]> {
  const { hub, client, signal } = at
  const mount = peopleMount(hub)
  return mapBounded(await listUsers(client, mount, signal), client.pace, async (name): Promise<Holder> => {
    const policies = (await readUserPolicies(client, { mount, name }, signal)) ?? []
    return { kind: 'person', name, mount, ...(await accessOfUser(at, name, policies)) }
  })
}

/** A user's own policy grants no role, but a revocation is written into it. */
async function accessOfUser(
  { hub, client, signal }: PeopleVault,
  name: string,
  policies: readonly string[],
): Promise<Pick<Holder, 'grants' | 'otherPolicies' | 'isRevoked'>> {
  const own = `${personPolicyPrefix(hub)}${name}`
  const text = policies.includes(own) ? await unlessDenied(() => readPolicy(client, own, signal)) : undefined
  const held = policies.filter((policy) => policy !== own)
  return { ...splitPolicies(hub, held), ...(text !== 'hidden' && hasDenial(text) && { isRevoked: true }) }
}

async function groups({ hub, client, signal }: PeopleVault, mount: string, accessor: string): Promise<Holder[]> {
  const role = await readRole(client, mount, oidcRole(hub), signal)
  return mapBounded(groupsOf(role ?? {}).sort(), client.pace, async (name): Promise<Holder> => {
    const group = await findGroup(client, { name, accessor }, signal)
    return { kind: 'group', name, mount, ...splitPolicies(hub, group?.policies ?? []) }
  })
}

export function splitPolicies(hub: PeopleHub, policies: readonly string[]): Pick<Holder, 'grants' | 'otherPolicies'> {
  return {
    grants: policies.toSorted().flatMap((name) => grantNamed(hub, name) ?? []),
    otherPolicies: policies.filter((name) => grantNamed(hub, name) === undefined),
  }
}
