/** Lists users and plans access changes as the signed-in user, with the same steps as `plenum people`. */
import { CommandError } from '../../src/base/findings/failure.ts'
import { unlessDenied } from '../../src/core/apply/index.ts'
import { newEvent, type Revocation } from '../../src/core/backups/revocation-events.ts'
import { addToVaultLog } from '../../src/core/backups/vault-log.ts'
import { statePath } from '../../src/core/backups/policy.ts'
import type { PeopleVault } from '../../src/core/people/context.ts'
import { checkGroupName, planGroup } from '../../src/core/people/group.ts'
import { readPeople } from '../../src/core/people/list.ts'
import { loginName, type PersonPlan, planPerson, readOwnName } from '../../src/core/people/person.ts'
import { warn } from '../../src/core/runtime/observer.ts'
import { listSignedIn, lookupSelf, readAuthMounts, readSecret } from '../../src/vault/index.ts'
import { commandOf, type PeopleRequest } from '../model/people.ts'
import { messageOf } from '../format.ts'
import { readCatalogs } from './read-catalogs.ts'
import { requesterOf } from './requester.ts'
import { readOwnCapabilities } from './session.ts'
import { hubIn, site } from './site.ts'

export interface Warning {
  readonly text: string
  readonly hint?: string | undefined
}

export interface PeoplePlan extends PersonPlan {
  /** Running the plan's steps can append more warnings. */
  readonly warnings: readonly Warning[]
}

export function kindOf(env: string) {
  return site.environments.find(({ name }) => name === env)?.kind
}

async function peopleVault(env: string, warnings: Warning[] = []): Promise<PeopleVault> {
  const catalogs = await readCatalogs(env)
  const { teams } = catalogs[0]
  return {
    hub: {
      name: hubIn(env).hub,
      vault: { mount: site.mount },
      teams: teams === 'together' ? undefined : teams,
      projects: catalogs.map(({ project, vaultName }) => ({ name: project, vaultName })),
      entries: catalogs.flatMap(({ project, entries }) => entries.map((entry) => ({ ...entry, project }))),
    },
    client: requesterOf(env),
    observer: { tell: (event) => event.kind === 'warning' && warnings.push(event) },
    signal: new AbortController().signal,
  }
}

/**
 * Loads the data for the People screen. `people` and `signedIn` are `hidden` if the user has no permission to list
 * them.
 */
export async function readPeopleScreen(env: string) {
  const at = await peopleVault(env)
  const anyUser = `auth/${hubIn(env).userpass}/users/~`
  const [people, signedIn, methods, may, isOwn] = await Promise.all([
    unlessDenied(() => readPeople(at, kindOf(env) === 'confined')),
    unlessDenied(() => listSignedIn(at.client, hubIn(env).userpass)),
    unlessDenied(() => readAuthMounts(at.client)),
    readOwnCapabilities(env, [anyUser]),
    readOwnName(at),
  ])
  return {
    people,
    signedIn,
    isOwn,
    mayManage: may('update', anyUser),
    projects: at.hub.projects.map(({ name }) => name),
    oidcMounts: [...(methods === 'hidden' ? [] : methods)].flatMap(([path, { type }]) =>
      type === 'oidc' ? path.slice(0, -1) : [],
    ),
  }
}

/** Plans an access change without applying it. */
export async function planRequest(env: string, request: PeopleRequest): Promise<PeoplePlan> {
  const warnings: Warning[] = []
  const at = await peopleVault(env, warnings)
  const settings = {
    isConfined: kindOf(env) === 'confined',
    page: `${location.origin}/ui/${env}`,
    log: (removal: Revocation) => logRemoval(env, at, removal, commandOf(env, request, undefined)),
  }
  if (request.of === 'person') {
    const validMs = request.validHours && request.validHours * 3_600_000
    const how = { ...settings, validMs, administratorSteps: refuseAdministrator }
    if (request.change.kind === 'remove')
      warnings.push({
        text: `any password that ${request.name} has seen keeps working`,
        hint: `to have \`plenum status\` list what you must replace, run \`${commandOf(env, request, undefined)}\` instead`,
      })
    return { ...(await planPerson(at, loginName(request.name), request.change, how)), warnings }
  }
  checkGroupName(request.name)
  const steps = await planGroup(at, request.name, request.change, { ...settings, oidcMount: request.mount })
  const { path } = await lookupSelf(at.client)
  if (request.change.kind !== 'add' && path.startsWith(`auth/${request.mount}/`))
    warn(at.observer, 'you signed in with SSO: if you are a member of this group, you may lose your own access')
  return { steps, warnings, invites: false, outcome: () => ({ link: undefined, sessions: undefined }) }
}

function refuseAdministrator(_: unknown, name: string): never {
  throw new CommandError('people-needs-administrator', `${name} is a cluster administrator`, {
    hint: "the web UI cannot read the audit log, which is needed to find this user's tokens and invite links",
  })
}

/**
 * Records a removal of access in the revocation log in Vault, so that restoring a backup does not restore the access.
 *
 * The CLI skips this step for a hub without backups. The web UI never skips it, because a browser cannot rule out
 * backups that Vault has no record of.
 */
async function logRemoval(env: string, at: PeopleVault, removal: Revocation, command: string): Promise<void> {
  const { client, observer } = at
  const hub = { name: hubIn(env).hub, vault: { mount: site.mount } }
  try {
    await addToVaultLog({ client, hub }, [newEvent(removal, Date.now(), crypto.getRandomValues(new Uint8Array(8)))])
  } catch (error) {
    return warn(
      observer,
      `the removal could not be recorded in the revocation log, so restoring a backup would bring the access back. ${messageOf(error)}`,
      removal.kind === 'removed-person'
        ? `run \`${command}\` to record the removal; this works even though the user no longer exists`
        : `after a restore, run \`${command}\``,
    )
  }
  // If the backup state cannot be read, assume that backups exist.
  const state = await readSecret(client, site.mount, statePath(hub)).catch(() => undefined)
  if (state?.kind !== 'absent')
    warn(
      observer,
      'the removal is recorded in Vault, but not yet in the backup location. If Vault is lost before the next backup, a restore would undo the removal',
      `run \`plenum backup -e ${env}\` to record the removal with the backups now`,
    )
}
