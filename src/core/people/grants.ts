/**
 * Decides which policies a person or a group has after a change.
 *
 * Invariant: only policies for people that Plenum wrote for this hub are given or taken. All others stay.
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
import { readPolicy } from '../../vault/index.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { warn } from '../runtime/observer.ts'
import type { PeopleVault } from './context.ts'

/** `add` sets the role for the named projects and leaves the others; `change` takes every other role away. */
export type AccessChange =
  | { readonly kind: 'add' | 'change'; readonly right: PersonRole; readonly projects: readonly string[] | 'all' }
  | { readonly kind: 'remove' }

export interface PolicyChange {
  readonly given: readonly string[]
  readonly taken: readonly string[]
}

/** @throws {CommandError} for a policy that cannot be given */
export async function decidePolicies(
  at: PeopleVault,
  present: readonly string[],
  change: AccessChange,
): Promise<PolicyChange> {
  const { hub, client, signal } = at
  const grants = grantsAsked(hub, change)
  for (const grant of grants) await checkGrant(at, grant)
  const wanted = grants.map((grant) => grantPolicy(hub, grant))
  const taken = []
  for (const name of present) {
    if (wanted.includes(name) || !isGrantPolicy(hub, name)) continue
    const held = grantNamed(hub, name)
    if (change.kind === 'add' && !grants.some(({ project }) => held !== undefined && held.project === project)) continue
    // The name alone may also be that of a hub whose name begins like this one's.
    const text = await readPolicy(client, name, signal)
    if (text === undefined || isMarkedPolicy(hub, text)) taken.push(name)
  }
  return { given: wanted.filter((name) => !present.includes(name)), taken }
}

export function policiesAfter(present: readonly string[], { given, taken }: PolicyChange): string[] {
  return [...new Set([...present.filter((name) => !taken.includes(name)), ...given])]
}

/** One line for each role that is given or taken. */
export function describePolicies(hub: PeopleHub, who: string, { given, taken }: PolicyChange): string[] {
  const words = (name: string): string => {
    const grant = grantNamed(hub, name)
    return grant === undefined ? `policy ${name}` : `${describeGrant(grant)} (policy ${name})`
  }
  return [
    ...taken.map((name) => `take from ${who}: ${words(name)}`),
    ...given.map((name) => `give ${who}: ${words(name)}`),
  ]
}

export function describeGrant({ right, project }: Grant): string {
  return `${right} in ${project ?? 'all projects'}`
}

export function grantNamed(hub: PeopleHub, policy: string): Grant | undefined {
  return grantsOf(hub).find((grant) => grantPolicy(hub, grant) === policy)
}

export function notPlenums(what: string): CommandError {
  return new CommandError('people-name-taken', `${what} was not made by Plenum for this hub, and is left alone`, {
    hint: 'have its owner rename or remove it; then run `plenum apply`, and this again',
  })
}

export function nobodyNamed(who: string): CommandError {
  return new CommandError('people-unknown', `${who} is not among the people of this hub`, {
    hint: '`plenum people` lists them; `plenum access` also shows access that was given in other ways',
  })
}

export function changedMeanwhile(who: string): CommandError {
  return new CommandError('people-changed-meanwhile', `somebody else has just changed the access of ${who}`, {
    hint: 'see `plenum people`, and run it again',
  })
}

export function grantsAsked(hub: PeopleHub, change: AccessChange): Grant[] {
  if (change.kind === 'remove') return []
  const { right, projects } = change
  if (projects === 'all') return [{ right }]
  if (projects.length === 0) {
    const hint = `add --all-projects, or --project with one of: ${hub.projects.map(({ name }) => name).join(', ')}`
    throw wrongCall('missing the projects that the role is for', hint)
  }
  return [...new Set(projects)].map((project) => ({ right, project }))
}

async function checkGrant({ hub, client, observer, signal }: PeopleVault, grant: Grant): Promise<void> {
  const name = grantPolicy(hub, grant)
  const text = await readPolicy(client, name, signal)
  if (text === undefined)
    throw new CommandError('people-policy-missing', `Vault has no policy ${name} yet`, {
      hint: "the operator's `plenum apply` writes it",
    })
  if (!isMarkedPolicy(hub, text)) throw notPlenums(`policy ${name}`)
  if (grant.project === undefined) return
  const lacksShared = ['read', 'edit'].includes(grant.right) && sharedEntriesOf(hub) === undefined
  if (singlePathsOf(hub, grant.project) !== undefined && !lacksShared) return
  warn(
    observer,
    `project ${grant.project} has too many entries outside its own folders and prefix: this role leaves them out`,
    'give the role with --all-projects, or give each project its own folders with  teams: apart',
    'people-project-too-large',
  )
}
