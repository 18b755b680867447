/**
 * Reads the policies and roles whose names have this hub's prefix. A policy is Plenum's when its first line is the
 * hub's mark. A role has no place for a mark, and is Plenum's when each of its policies is.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  type Hub,
  isGrantPolicy,
  isTimerRole,
  namePrefix,
  personPolicyPrefix,
  placeOfRole,
  POLICY_MARK,
  roleIdOf,
  vaultRoles,
} from '../../hub/index.ts'
import { type ActualSettings, addressOf, idOf } from '../plan/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { listPolicies, listRoles, readPolicy, readRole, type VaultClient } from '../../vault/index.ts'
import { type Hidden, unlessDenied } from './unreadable.ts'
import type { ReadActualOptions } from './read-options.ts'

export function isMarkedPolicy(hub: Hub, text: string): boolean {
  return text.trimStart().split('\n', 1)[0]?.trimEnd() === POLICY_MARK(hub)
}

export function policiesOfRole(settings: Readonly<Record<string, Json>>): string[] {
  const { token_policies: policies } = settings
  return Array.isArray(policies) ? (policies as readonly Json[]).filter((name) => typeof name === 'string') : []
}

/** What people and timers have is no part of a plan: `publish.ts`, `plenum people` and `cluster harden` write it. */
function isOfHub(hub: Hub, name: string): boolean {
  if (isTimerRole(hub, name)) return false
  return name.startsWith(namePrefix(hub)) && !isGrantPolicy(hub, name) && !name.startsWith(personPolicyPrefix(hub))
}

export async function readPolicies(
  client: VaultClient,
  hidden: Hidden,
  { hub, access, undeclared, concurrency, signal }: ReadActualOptions,
): Promise<ActualSettings[]> {
  const listed = typeof undeclared === 'object' ? 'unlisted' : await unlessDenied(() => listPolicies(client, signal))
  // A token that may not list policies may still be allowed to read those of this hub.
  const names = typeof listed === 'string' ? [...access.policies.keys()] : listed.filter((name) => isOfHub(hub, name))
  const read = await mapBounded(names, concurrency, async (name): Promise<ActualSettings[]> => {
    const text = await hidden.look(addressOf('policy', name), () => readPolicy(client, name, signal))
    if (text === undefined || text === 'hidden') return []
    const managed = isMarkedPolicy(hub, text)
    return [{ kind: 'policy', address: addressOf('policy', name), settings: { rules: text }, managed }]
  })
  return read.flat()
}

/** The roles of the auth method at `auth/<mount>`. */
export async function readRoles(
  client: VaultClient,
  mount: string,
  policies: readonly ActualSettings[],
  hidden: Hidden,
  { hub, access, undeclared, concurrency, signal }: ReadActualOptions,
): Promise<ActualSettings[]> {
  const marked = new Set(policies.filter(({ managed }) => managed).map(({ address }) => idOf(address)))
  const listed =
    typeof undeclared === 'object' ? 'unlisted' : await unlessDenied(() => listRoles(client, mount, signal))
  const declared = vaultRoles(access)
    .map(placeOfRole)
    .filter((place) => place.mount === mount)
  const names =
    typeof listed === 'string' ? declared.map(({ name }) => name) : listed.filter((name) => isOfHub(hub, name))
  const read = await mapBounded(names, concurrency, async (name): Promise<ActualSettings[]> => {
    const address = addressOf('role', roleIdOf({ mount, name }))
    const settings = await hidden.look(address, () => readRole(client, mount, name, signal))
    if (settings === undefined || settings === 'hidden') return []
    const held = policiesOfRole(settings)
    const managed = held.length > 0 && held.every((policy) => marked.has(policy))
    return [{ kind: 'role', address, settings, managed }]
  })
  return read.flat()
}
