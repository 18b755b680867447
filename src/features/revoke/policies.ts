/**
 * Reads the hub's current policies from Vault. The policies show the active revocations, and the access that those
 * revocations block.
 */
import { isMarkedPolicy, listHubPolicies } from '../../core/apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { type Denial, denialsIn, isConfined, namePrefix, withoutDenials } from '../../hub/index.ts'
import { compileAcl } from '../../server/policy/acl.ts'
import { parsePolicy } from '../../server/policy/parse.ts'
import { formatPattern } from '../../server/policy/pattern.ts'
import { againAfterLostAnswer, listPolicies, readPolicy, writePolicy } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'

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

export function denialsOf(policies: Policies): (Denial & { readonly policy: string })[] {
  return [...policies].flatMap(([policy, text]) => denialsIn(text).map((denial) => ({ ...denial, policy })))
}

/**
 * Edits a policy. Policies have no check-and-set, and the policy may have changed while a confirmation prompt was open.
 * The text is therefore read immediately before the write. A missing policy is created only if `initial` is set.
 */
export function editPolicy(
  { client, signal }: Session,
  name: string,
  edit: (text: string) => string,
  initial?: string,
): Promise<void> {
  return againAfterLostAnswer(async () => {
    const text = (await readPolicy(client, name, signal)) ?? initial
    if (text !== undefined) await writePolicy(client, name, edit(text), signal)
  })
}

export interface PolicyPermissions {
  /** The paths of all rules, except templated ones. */
  readonly patterns: readonly string[]
  may(capability: 'read' | 'update', path: string): boolean
}

/** Returns the permissions that a token with these policies would have if nothing were revoked. Pure. */
export function permissionsIn(texts: readonly string[]): PolicyPermissions {
  const policies = texts.map((text, index) => parsePolicy(`policy-${index}`, withoutDenials(text)))
  const acl = compileAcl(policies, undefined, 0)
  return {
    patterns: policies.flatMap(({ rules }) =>
      rules.flatMap(({ path }) => (path.kind === 'template' ? [] : formatPattern(path))),
    ),
    may: (capability, path) => acl.capabilitiesOn(path).has(capability),
  }
}

/**
 * Returns the names of the active revocations. If `which` is `finished`, omits the revocations that stopped before all
 * credentials were revoked.
 */
export async function revokedNames(session: Session, which: 'all' | 'finished'): Promise<string[]> {
  const denials = denialsOf(await readHubPolicies(session))
  const unfinished = denials.flatMap(({ of, safeAt }) => (which === 'finished' && safeAt === undefined ? of : []))
  return [...new Set(denials.map(({ of }) => of))].filter((of) => !unfinished.includes(of))
}
