/**
 * Reads the hub's current policies from Vault. The policies show the active revocations, and the access that those
 * revocations block.
 */
import { isMarkedPolicy, listHubPolicies } from '../../core/apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { isConfined, namePrefix } from '../../hub/index.ts'
import { listPolicies, readPolicy } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'
import { blocksIn, type DenyBlock, isEnforced, isSameBlock, readActive } from '../../core/records/active-revocations.ts'

/** Policy texts by policy name. */
export type Policies = ReadonlyMap<string, string>

export async function readHubPolicies(session: Session): Promise<Policies> {
  const { hub, client, signal } = session
  const timers = timerRoles(session).map(({ name }) => name)
  const own = isConfined(session.target) ? await listHubPolicies(client, hub, signal) : 'hidden'
  const names = (own === 'hidden' ? await listPolicies(client, signal) : own).filter((name) =>
    name.startsWith(namePrefix(hub)),
  )
  const read = await mapBounded(names, client.pace, async (name) => {
    const text = await readPolicy(client, name, signal)
    return text !== undefined && (isMarkedPolicy(hub, text) || timers.includes(name)) ? [[name, text] as const] : []
  })
  return new Map(read.flat())
}

export function blocksOf(policies: Policies): DenyBlock[] {
  return [...policies].flatMap(([policy, text]) => blocksIn(policy, text))
}

export interface Blocks {
  readonly policies: Policies
  /** The union of the blocks in the policies and in the record. */
  readonly blocks: readonly DenyBlock[]
  /** The recorded blocks that their policy does not enforce. */
  readonly lost: readonly DenyBlock[]
  /** Why the record could not be read. */
  readonly unread: Error | undefined
}

export async function readBlocks(session: Session): Promise<Blocks> {
  const active = await readActive(session)
  const policies = await readHubPolicies(session)
  const stored = blocksOf(policies)
  if (active instanceof Error) return { policies, blocks: stored, lost: [], unread: active }
  return {
    policies,
    blocks: [...stored, ...active.blocks.filter((one) => !stored.some((other) => isSameBlock(one, other)))],
    lost: active.blocks.filter((one) => policies.has(one.policy) && !isEnforced(one, policies.get(one.policy) ?? '')),
    unread: undefined,
  }
}

/**
 * Returns the names of the active revocations. If `which` is `finished`, omits the revocations that stopped before all
 * credentials were revoked, and those that a policy has lost.
 */
export async function revokedNames(session: Session, which: 'all' | 'finished'): Promise<string[]> {
  const { blocks, lost } = await readBlocks(session)
  const omitted = which === 'finished' ? [...lost, ...blocks.filter(({ safeAt }) => safeAt === undefined)] : []
  return [...new Set(blocks.map(({ of }) => of))].filter((of) => omitted.every((one) => one.of !== of))
}
