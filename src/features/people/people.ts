/**
 * Manages people's access from a local checkout of the hub. Extends `core/people` with the steps that need local files:
 * the audit log and the backups.
 */
import { logRevocation } from '../../core/backups/log-revocation.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { planPersonEnding } from '../../core/incidents/end-person.ts'
import type { Administrator } from '../../core/people/administrators.ts'
import { readExternal } from '../../core/people/external.ts'
import { externalUserRemovals } from '../../core/people/external-user.ts'
import type { AccessChange } from '../../core/people/grants.ts'
import { checkGroupName, planGroup } from '../../core/people/group.ts'
import { type Holder, type People, readPeople, splitPolicies } from '../../core/people/list.ts'
import {
  loginName,
  type PersonChange,
  type PersonOutcome,
  planLoggedRemoval,
  planPerson,
} from '../../core/people/person.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import {
  type AccessChanged,
  type AccessOptions,
  type AccessStep,
  atVault,
  type PeopleOptions,
  executeAccessSteps,
} from '../../core/runtime/steps.ts'
import { DEFAULT_ORIGIN, originOf } from '../../core/runtime/ui-address.ts'
import { ADMINISTRATORS, isConfined } from '../../hub/index.ts'
import { deleteUser } from '../../vault/index.ts'
import { planAdministratorRevocation } from './administrators.ts'
import { withExposure } from './exposure.ts'
import { planLinkRemoval } from './links.ts'
import { CommandError } from '../../base/findings/failure.ts'

export interface PersonOptions extends AccessOptions, PreviewOptions {
  /** How long a link is valid. Default: a day. */
  readonly validMs?: number | undefined
}

export interface PersonChanged extends AccessChanged, PersonOutcome {}

export interface GroupOptions extends AccessOptions, PreviewOptions {
  /**
   * The path of the OIDC auth method under `auth/`. Can be omitted if Vault has only one auth method of type `oidc`.
   */
  readonly oidcMount?: string | undefined
}

export interface AllPeople extends Pick<People, 'hidden'> {
  readonly holders: readonly ListedHolder[]
  /** The Vault paths that could not be searched for `external` holders. */
  readonly unchecked: readonly string[]
}

export interface ListedHolder extends Omit<Holder, 'kind'> {
  /** `external` is a user, group, role or entity that was given one of the hub's policies outside Plenum. */
  readonly kind: Holder['kind'] | 'external'
  /** The path of an `external` holder in Vault. */
  readonly path?: string
}

/** @throws {CommandError | VaultError} */
export function listPeople(hub: OpenHub, options: PeopleOptions): Promise<AllPeople> {
  return atVault(hub, options, async (at) => {
    const { holders, hidden } = await readPeople(at, isConfined(hub.target))
    const { holders: found, unchecked } = await readExternal(at, { holders, hidden })
    const external = found.map(
      ({ policies, ...place }): ListedHolder => ({ kind: 'external', ...place, ...splitPolicies(at.hub, policies) }),
    )
    return { holders: [...holders, ...external], hidden, unchecked }
  })
}

/** @throws {CommandError | VaultError} */
export async function changePerson(
  hub: OpenHub,
  name: string,
  change: PersonChange,
  options: PersonOptions,
): Promise<PersonChanged> {
  const login = loginName(name)
  const page = pageOf(hub, options)
  requireProjects(hub, change)
  return atVault(hub, options, async (at) => {
    const session = { ...hub, ...at, mount: hub.hub.vault.mount }
    const plan = await planPerson(at, login, change, {
      isConfined: isConfined(hub.target),
      page,
      validMs: options.validMs,
      log: (removal) => logRevocation(hub, at, removal),
      administratorSteps: (...whom) => administratorSteps(session, ...whom),
      externalSteps: change.kind === 'remove' ? await externalUserRemovals(at, login) : [],
    })
    const steps = change.kind === 'remove' ? await withExposure(session, login, plan.steps) : plan.steps
    return { ...(await executeAccessSteps(at, steps, options)), ...plan.outcome() }
  })
}

/**
 * Changes the roles of an OIDC group. `name` must be spelled exactly as the identity provider reports it.
 * @throws {CommandError | VaultError}
 */
export async function changeGroup(
  hub: OpenHub,
  name: string,
  change: AccessChange,
  options: GroupOptions,
): Promise<AccessChanged> {
  checkGroupName(name)
  const page = pageOf(hub, options)
  requireProjects(hub, change)
  return atVault(hub, options, async (at) => {
    const steps = await planGroup(at, name, change, {
      isConfined: isConfined(hub.target),
      page,
      oidcMount: options.oidcMount,
      log: (removal) => logRevocation(hub, at, removal),
    })
    return executeAccessSteps(at, steps, options)
  })
}

/** Returns the steps of `plenum people remove`. @throws {CommandError | VaultError} */
export async function personRemoval(at: Session, name: string): Promise<AccessStep[]> {
  const external = await externalUserRemovals(at, name)
  const steps = await planLoggedRemoval(at, name, (...whom) => administratorSteps(at, ...whom), external)
  return withExposure(at, loginName(name), steps)
}

function pageOf({ environment, target }: OpenHub, { url }: AccessOptions): string {
  return `${originOf(url ?? target.maintenance?.kubernetes?.ui_url ?? DEFAULT_ORIGIN)}/ui/${environment}`
}

function requireProjects({ hub }: OpenHub, change: PersonChange): void {
  if ('projects' in change && change.projects !== 'all')
    for (const project of change.projects) requireProject(hub, project)
}

/**
 * Returns the steps that remove an administrator. The user is deleted last, so that a retry can still find the user.
 */
async function administratorSteps(at: Session, all: readonly Administrator[], name: string): Promise<AccessStep[]> {
  const { client, observer, signal } = at
  if (at.visitor !== undefined)
    throw new CommandError('people-needs-administrator', `${name} is a cluster administrator`, {
      hint: "the web UI cannot read the audit log, which is needed to find this user's tokens and invite links",
    })
  const adminRevocation = await planAdministratorRevocation(at, all, name)
  const links = await planLinkRemoval(at, { kind: 'person', name })
  for (const gap of [...adminRevocation.gaps, ...links.gaps]) warn(observer, gap)
  const ending = await planPersonEnding(at, {
    of: `person:${name}`,
    isAdministrator: true,
    couldIssue: true,
    hadAccess: all.some((one) => one.name === name && one.canSignIn),
    entries: await readInventory(at),
    couldRead: () => true,
  })
  return [
    adminRevocation,
    links,
    ending,
    {
      says: [`remove the administrator ${name}`],
      take: () => deleteUser(client, { mount: ADMINISTRATORS.mount, name }, signal),
    },
  ]
}
