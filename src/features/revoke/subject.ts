/** Finds the project, role, person or entry that a name means. A name that fits two is refused, and never guessed. */
import {
  accessOf,
  ADMINISTRATORS,
  isConfined,
  namePrefix,
  peopleMount,
  personPolicyPrefix,
  pipelineRole,
  pipelinesOf,
  placeOfRole,
  projectOfRole,
  type RolePlace,
  vaultRoles,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { entryNamed, type Session } from '../../core/entries/find.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'
import { type Administrator, AS_ADMINISTRATOR, notChecked } from '../../core/people/administrators.ts'
import { requireAdministrator } from '../../core/people/for-administrator.ts'
import type { Policies } from './policies.ts'

/** A role or user that signs in, with the policy that holds its revocation. Every token has it, but an administrator's. */
export interface Login extends RolePlace {
  readonly kind: 'approle' | 'platform' | 'person' | 'administrator'
  readonly policy: string
}

export interface Subject {
  /** `project:trading` */
  readonly of: string
  /** The policies whose holders lose everything. */
  readonly cut: readonly string[]
  /** Whether Airflow and the services lose this entry. */
  readonly owns: (entry: Entry) => boolean
}

export type Administrators = readonly Administrator[] | 'hidden'

export function isUser({ kind }: Login): boolean {
  return kind === 'person' || kind === 'administrator'
}

export function loginsOf(session: Session, policies: Policies, administrators: Administrators): Login[] {
  const { hub, target } = session
  const prefix = personPolicyPrefix(hub)
  const timers = timerRoles(session).map(({ name }) => ({ name, policies: [name], login: undefined }))
  const roles = [...vaultRoles(accessOf(hub, target)), ...timers].flatMap((role) =>
    role.policies.map(
      (policy): Login => ({ ...placeOfRole(role), kind: role.login === undefined ? 'approle' : 'platform', policy }),
    ),
  )
  const persons = [...policies.keys()]
    .filter((policy) => policy.startsWith(prefix))
    .map((policy): Login => ({ kind: 'person', mount: peopleMount(hub), name: policy.slice(prefix.length), policy }))
  const admins = (administrators === 'hidden' ? [] : administrators).map(
    ({ name }): Login => ({ kind: 'administrator', mount: ADMINISTRATORS.mount, name, policy: `${prefix}${name}` }),
  )
  return [...roles.filter(({ policy }) => policies.has(policy)), ...admins, ...persons]
}

/** A person and an administrator of the same name are one human, and are revoked together. */
export function labelOf({ hub }: Session, login: Login): string {
  return isUser(login) ? `person:${login.name}` : `role:${login.name.slice(namePrefix(hub).length)}`
}

/** Whether `name` is this label, with or without its kind. A role may also have its name in Vault. */
export function isCalled({ hub }: Session, of: string, name: string): boolean {
  const bare = of.slice(of.indexOf(':') + 1)
  const names = of.startsWith('role:') ? [of, bare, `${namePrefix(hub)}${bare}`] : [of, bare]
  return names.includes(of.startsWith('person:') ? name.toLowerCase() : name)
}

/** @throws {CommandError} if there are several */
export function requireUnambiguous(labels: readonly string[]): void {
  if (labels.length > 1) throw wrongCall('this name has several meanings', `write ${visible(labels.join(' or '))}`)
}

/** @throws {CommandError | VaultError} */
export async function findSubject(
  session: Session,
  policies: Policies,
  administrators: Administrators,
  name: string,
): Promise<Subject> {
  const logins = loginsOf(session, policies, administrators)
  const known: Subject[] = [
    ...session.hub.projects.map((project) => projectSubject(session, policies, project.name)),
    ...[...new Map(logins.map((login) => [login.policy, labelOf(session, login)]))].map(([policy, of]) => ({
      of,
      cut: [policy],
      owns: () => false,
    })),
  ]
  const found = known.filter(({ of }) => isCalled(session, of, name))
  // A team could otherwise store an entry named `project:<its name>`, and so make that name ambiguous.
  const entry = found.length > 0 && name.includes(':') ? undefined : await entryNamed(session, name)
  if (entry !== undefined)
    found.push({ of: `${entry.kind}:${entry.id}`, cut: [], owns: ({ path }) => path === entry.path })
  requireUnambiguous(found.map(({ of }) => of))
  if (found[0] !== undefined) return found[0]
  // The name is not repeated: in a hurry it may be the leaked value itself.
  const hint = `give an id of \`plenum list\`, or one of: ${known.map(({ of }) => of).join(', ')}`
  const [, person] = /^person:([\w.-]+)$/.exec(name.toLowerCase()) ?? []
  if (person !== undefined && isConfined(session.target))
    await requireAdministrator(session, person, { kind: 'remove' })
  if (administrators === 'hidden' && !isConfined(session.target) && /^(?:person:)?[^:]*$/.test(name))
    throw new CommandError('people-needs-administrator', notChecked('this'), {
      hint: `${AS_ADMINISTRATOR}; or ${hint}`,
    })
  throw new CommandError(
    'revocation-unknown',
    `${session.environment} has no project, role, person or entry of this name`,
    { hint: isConfined(session.target) ? `${hint}; for a person, write person:NAME` : hint },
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
