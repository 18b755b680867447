/**
 * Decides which policies a person or a group has after a change.
 *
 * Invariant: only the access policies that Plenum wrote for this hub are granted or revoked. Other policies are not
 * changed.
 */
import { isMarkedPolicy } from '../apply/index.ts'
import {
  type Grant,
  grantPolicy,
  grantsOf,
  type PeopleHub,
  isGrantPolicy,
  type PersonRole,
  sharedEntriesOf,
  singlePathsOf,
} from '../../hub/index.ts'
import { ANY_ID } from '../../hub/access/people-policies.ts'
import { readPolicy } from '../../vault/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { warn } from '../runtime/observer.ts'
import type { PeopleVault } from './context.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * `add` sets the role in the listed projects and keeps the roles in other projects. `change` sets the role in the
 * listed projects and revokes every other role.
 */
export type AccessChange =
  | { readonly kind: 'add' | 'change'; readonly role: PersonRole; readonly projects: readonly string[] | 'all' }
  | { readonly kind: 'remove' }

export interface PolicyChange {
  readonly given: readonly string[]
  readonly taken: readonly string[]
}

/** Returns the policies to grant and to revoke. @throws {CommandError} if a policy cannot be granted */
export async function decidePolicies(
  at: PeopleVault,
  present: readonly string[],
  change: AccessChange,
): Promise<PolicyChange> {
  const { hub, client, signal } = at
  const grants = requestedGrants(hub, change)
  for (const grant of grants) await checkGrant(at, grant)
  const wanted = grants.map((grant) => grantPolicy(hub, grant))
  const taken = []
  for (const name of present) {
    if (wanted.includes(name) || !isGrantPolicy(hub, name)) continue
    const held = grantNamed(hub, name)
    if (change.kind === 'add' && !grants.some(({ project }) => held !== undefined && held.project === project)) continue
    // A matching name does not prove that the policy belongs to this hub, so check its text too. For example, hubs
    // `data` and `data-eu` can have colliding policy names.
    const text = await readPolicy(client, name, signal)
    if (text === undefined || isMarkedPolicy(hub, text)) taken.push(name)
  }
  return { given: wanted.filter((name) => !present.includes(name)), taken }
}

export function policiesAfter(present: readonly string[], { given, taken }: PolicyChange): string[] {
  return [...new Set([...present.filter((name) => !taken.includes(name)), ...given])]
}

/** Returns one line for each role that is granted or revoked. */
export function describePolicies(hub: PeopleHub, who: string, { given, taken }: PolicyChange): string[] {
  const words = (name: string): string => {
    const grant = grantNamed(hub, name)
    return grant === undefined ? `policy ${name}` : `${describeGrant(grant)} (policy ${name})`
  }
  return [
    ...taken.map((name) => `revoke from ${who}: ${words(name)}`),
    ...given.map((name) => `grant ${who}: ${words(name)}`),
  ]
}

export function describeGrant({ role, project }: Grant): string {
  return `${role} in ${project ?? 'all projects'}`
}

export function grantNamed(hub: PeopleHub, policy: string): Grant | undefined {
  return grantsOf(hub).find((grant) => grantPolicy(hub, grant) === policy)
}

export function foreignResourceError(what: string): CommandError {
  return new CommandError(
    'people-name-taken',
    `${what} already exists and was not created by Plenum for this hub, so it was not changed`,
    {
      hint: `ask its owner to rename or remove it, then run ${plenum('apply')} and try again`,
    },
  )
}

export function unknownPersonError(who: string): CommandError {
  return new CommandError('people-unknown', `${who} not found among this hub's users and groups`, {
    hint: `run ${plenum('people')} to list users and groups, or ${plenum('access')} to include access granted in other ways`,
  })
}

export function accessConflictError(who: string): CommandError {
  return new CommandError('people-changed-meanwhile', `another user has just changed the access of ${who}`, {
    hint: `check the current access with ${plenum('people')}, then try again`,
  })
}

export function requestedGrants(hub: PeopleHub, change: AccessChange): Grant[] {
  if (change.kind === 'remove') return []
  const { role, projects } = change
  if (projects === 'all') return [{ role }]
  if (projects.length === 0) {
    const hint = `add --all-projects, or --project with one of: ${hub.projects.map(({ name }) => name).join(', ')}`
    throw usageError('no project specified for the role', hint)
  }
  return [...new Set(projects)].map((project) => ({ role, project }))
}

async function checkGrant({ hub, client, observer, signal }: PeopleVault, grant: Grant): Promise<void> {
  const name = grantPolicy(hub, grant)
  const text = await readPolicy(client, name, signal)
  if (text === undefined)
    throw new CommandError('people-policy-missing', `policy ${name} does not exist in Vault yet`, {
      hint: `ask the hub's operator to run ${plenum('apply')}, which creates the policy`,
    })
  if (!isMarkedPolicy(hub, text)) throw foreignResourceError(`policy ${name}`)
  if (grant.project === undefined || (hub.projects.length === 1 && text.includes(ANY_ID))) return
  const lacksShared = ['read', 'edit'].includes(grant.role) && sharedEntriesOf(hub) === undefined
  const uncovered = [
    ...(singlePathsOf(hub, grant.project) === undefined
      ? [`entries of project ${grant.project} that are outside its folders and lack its ID prefix`]
      : []),
    ...(lacksShared ? ['entries shared by other projects'] : []),
  ]
  if (uncovered.length === 0) return
  warn(
    observer,
    `this role gives no access to ${uncovered.join(' or to ')}: its policy would have to list each entry, and there are too many`,
    'grant the role with --all-projects, or set `teams: apart` to give each project its own folders',
    'people-project-too-large',
  )
}
