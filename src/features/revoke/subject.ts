/** Resolves a name to a project, role, person or entry. An ambiguous name is rejected, never guessed. */
import {
  accessOf,
  ADMINISTRATORS,
  hasExternalLogin,
  isConfined,
  locationOfRole,
  namePrefix,
  peopleMount,
  personPolicyPrefix,
  pipelineRole,
  pipelinesOf,
  projectOfRole,
  type RoleLocation,
  shortRoleName,
  vaultRoles,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { pointerError } from '../../core/entries/env-vars.ts'
import { entryNamed, type Session, entryWithId, envVarNamed } from '../../core/entries/find.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'
import { type Administrator, asAdministrator, notChecked } from '../../core/people/administrators.ts'
import { type External, type ExternalHolder, readExternalUsers, uncheckedUsersGap } from '../../core/people/external.ts'
import { warn } from '../../core/runtime/observer.ts'
import { requireAdministrator } from '../../core/people/for-administrator.ts'
import { jobPlatform } from '../../hub/access/job-account.ts'
import { isTimerRole } from '../../hub/access/timers.ts'
import type { Policies } from './policies.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { isPointer } from '../../hub/env-var-entry.ts'
import { envVarsNamed } from '../../hub/pages.ts'

/**
 * A role or user that can log in. A revocation is recorded in the policy named by `policy`. Every token of the role or
 * user has that policy, unless `kind` is `administrator` or `external`.
 */
export interface Login extends RoleLocation {
  readonly kind: 'approle' | 'platform' | 'person' | 'administrator' | 'external'
  readonly policy: string
}

export interface Subject {
  /** What is being revoked, as `kind:name`, such as `project:trading`. */
  readonly of: string
  /** The policies for which all access is denied. */
  readonly cut: readonly string[]
  /** Whether Airflow and the services lose access to this entry. */
  readonly owns: (entry: Entry) => boolean
}

export type Administrators = readonly Administrator[] | 'hidden'

export function isUser({ kind }: Login): boolean {
  return kind === 'person' || kind === 'administrator' || kind === 'external'
}

/** A confined operator may not read the role of a job's service account. The job's AppRole issues the same tokens. */
export function isUnreadable({ hub, target }: Session, { kind, name }: Login): boolean {
  return kind === 'platform' && isConfined(target) && isTimerRole(hub, name)
}

export function loginsOf(
  session: Session,
  policies: Policies,
  administrators: Administrators,
  external: readonly ExternalHolder[] = [],
): Login[] {
  const { hub, target } = session
  const prefix = personPolicyPrefix(hub)
  const timers = timerRoles(session).flatMap(({ name, short }) => {
    const ofPod = target.maintenance?.kubernetes && jobPlatform(target, short)
    return [undefined, ...(ofPod ? [ofPod] : [])].map((login) => ({ name, policies: [name], login }))
  })
  const roles = [...vaultRoles(accessOf(hub, target)), ...timers].flatMap((role) =>
    role.policies.map(
      (policy): Login => ({ ...locationOfRole(role), kind: role.login === undefined ? 'approle' : 'platform', policy }),
    ),
  )
  const persons = [...policies.keys()]
    .filter((policy) => policy.startsWith(prefix))
    .map((policy): Login => ({ kind: 'person', mount: peopleMount(hub), name: policy.slice(prefix.length), policy }))
  const admins = (administrators === 'hidden' ? [] : administrators).map(
    ({ name }): Login => ({ kind: 'administrator', mount: ADMINISTRATORS.mount, name, policy: `${prefix}${name}` }),
  )
  const others = external.map(
    ({ mount, name }): Login => ({ kind: 'external', mount, name, policy: `${prefix}${name}` }),
  )
  return [...roles.filter(({ policy }) => policies.has(policy)), ...admins, ...others, ...persons]
}

/**
 * Returns the `kind:name` label of a role or user. A person and an administrator with the same name are the same user,
 * so they share a label and are revoked together.
 */
export function labelOf({ hub }: Session, login: Login): string {
  return isUser(login) ? `person:${login.name}` : `role:${login.name.slice(namePrefix(hub).length)}`
}

/**
 * Whether `name` matches the `kind:name` label in `of`. For example, both `ada` and `person:ada` match `person:ada`. A
 * role can also be given by its full name in Vault.
 */
export function isCalled({ hub }: Session, of: string, name: string): boolean {
  if (envVarsNamed(hub, name).some((one) => !isPointer(one) && of === `secret:${one.entry.id}`)) return true
  const bare = of.slice(of.indexOf(':') + 1)
  const names = of.startsWith('role:') ? [of, bare, `${namePrefix(hub)}${bare}`] : [of, bare]
  return names.includes(of.startsWith('person:') ? name.toLowerCase() : name)
}

/** Returns the external users that `name` may refer to. */
export async function externalUsersCalled(session: Session, name: string): Promise<External> {
  const [, user] = /^(?:person:)?([^:]+)$/.exec(name.toLowerCase()) ?? []
  return user === undefined ? { holders: [], unchecked: [] } : readExternalUsers(session, user)
}

/** Rejects a name that matches more than one label. @throws {CommandError} */
export function requireUnambiguous(labels: readonly string[]): void {
  if (labels.length > 1) throw usageError('the name is ambiguous', `specify ${visible(labels.join(' or '))}`)
}

/** @throws {CommandError | VaultError} */
export async function findSubject(
  session: Session,
  policies: Policies,
  administrators: Administrators,
  external: External,
  name: string,
): Promise<Subject> {
  refuseExternalLogin(session, name)
  const logins = loginsOf(session, policies, administrators, external.holders)
  const known: Subject[] = [
    ...session.hub.projects.map((project) => projectSubject(session, policies, project.name)),
    ...[...new Map(logins.map((login) => [login.policy, labelOf(session, login)]))].map(([policy, of]) => ({
      of,
      cut: [policy],
      owns: () => false,
    })),
  ]
  const found = known.filter(({ of }) => isCalled(session, of, name))
  // If a name such as `project:trading` matches a project, role or person, do not search the entries. A team could
  // otherwise block its own revocation by creating an entry with that name, which would make the name ambiguous.
  // Any team can list any name, so a variable never takes the place of something else.
  const find = found.length === 0 ? entryNamed : name.includes(':') ? undefined : entryWithId
  const entry = await find?.(session, name)
  const pointer = found.length === 0 && entry === undefined ? envVarNamed(session.hub, name) : undefined
  if (pointer !== undefined) throw pointerError(session, pointer, 'revoke')
  if (entry !== undefined)
    found.push({ of: `${entry.kind}:${entry.id}`, cut: [], owns: ({ path }) => path === entry.path })
  requireUnambiguous(found.map(({ of }) => of))
  if (found[0] !== undefined) return found[0]
  // Do not echo the name, because a user in a hurry may have pasted the leaked value itself.
  const hint = `specify an id from ${plenum('list')}, or one of: ${known.map(({ of }) => of).join(', ')}`
  const [, person] = /^person:([\w.-]+)$/.exec(name.toLowerCase()) ?? []
  if (person !== undefined && isConfined(session.target))
    await requireAdministrator(session, person, { kind: 'remove' })
  if (administrators === 'hidden' && !isConfined(session.target) && /^(?:person:)?[^:]*$/.test(name))
    throw new CommandError('people-needs-administrator', notChecked('this user'), {
      hint: `${asAdministrator()}; or ${hint}`,
    })
  for (const gap of uncheckedUsersGap(external)) warn(session.observer, gap, undefined, 'people-incomplete')
  throw new CommandError(
    'revocation-unknown',
    `no project, role, person or entry with this name was found in ${session.environment}`,
    { hint: isConfined(session.target) ? `${hint}; for a person, use person:NAME` : hint },
  )
}

function refuseExternalLogin(session: Session, name: string): void {
  const role = accessOf(session.hub, session.target).roles.find(hasExternalLogin)
  if (role === undefined || !isCalled(session, `role:${shortRoleName(role)}`, name)) return
  throw usageError(
    "Plenum cannot revoke Airflow's login, because it is external",
    'disable the login in its auth method and revoke its tokens, then rotate the entries. To block only some entries, revoke them or project:NAME',
  )
}

function projectSubject({ hub, target }: Session, policies: Policies, project: string): Subject {
  const roles = [
    ...accessOf(hub, target).roles.filter((role) => projectOfRole(role) === project),
    ...pipelinesOf(target).flatMap((one) => (one.project === project ? pipelineRole(hub, one, 'plan') : [])),
  ]
  const cut = roles.flatMap((role) => role.policies).filter((name) => policies.has(name))
  return { of: `project:${project}`, cut, owns: (entry) => entry.project === project }
}
