/**
 * Builds errors that explain why Vault denied a user access to an entry.
 *
 * Invariant: an error never suggests requesting a role that the user already has.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { type Grant, grantPolicy, grantsOf, type Hub, vaultNameOf } from '../../hub/index.ts'
import { lookupSelf, type VaultClient } from '../../vault/index.ts'
import { readLayout, readPublishedLayout, unlessDenied } from '../apply/index.ts'
import { type Entry, titleOf } from './entry.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Reading {
  readonly hub: Hub
  readonly client: VaultClient
  readonly signal?: AbortSignal
}

type Action = 'see' | 'read' | 'write'

const NEEDED: Readonly<Record<Action, { readonly roles: readonly Grant['role'][]; readonly text: string }>> = {
  see: { roles: ['review', 'read', 'replace', 'edit'], text: 'any role (review is enough)' },
  read: { roles: ['read', 'edit'], text: 'the read or edit role' },
  write: { roles: ['replace', 'edit'], text: 'the edit or replace role' },
}

export const notCoveredHint = (): string =>
  `pull the latest plenum.yaml; if it is up to date, ask the hub's operator to run ${plenum('apply')}`

/**
 * Caches the policies of each client's token. They are needed to explain each denied entry, and one export can have
 * thousands of denied entries.
 */
const policiesOf = new WeakMap<VaultClient, Promise<readonly string[] | 'hidden'>>()

/** Returns the roles that `plenum people` granted to the current user. Empty if the user's token has expired. */
export async function readGrants({ hub, client, signal }: Reading): Promise<Grant[]> {
  const lookup = policiesOf.get(client) ?? unlessDenied(async () => (await lookupSelf(client, signal)).policies)
  policiesOf.set(client, lookup)
  const policies = await lookup
  return policies === 'hidden' ? [] : grantsOf(hub).filter((grant) => policies.includes(grantPolicy(hub, grant)))
}

/**
 * Returns the current user's role that allows the action in the project, if there is one.
 * @throws {VaultError}
 */
export async function roleFor(reading: Reading, project: string | undefined, what: Action): Promise<Grant | undefined> {
  return (await readGrants(reading)).find(
    (grant) => NEEDED[what].roles.includes(grant.role) && (grant.project ?? project) === project,
  )
}

/**
 * `hidden` lists entries that the token cannot see. Returns those that belong to a project in which the current user
 * has a role.
 * @throws {VaultError}
 */
export async function inOwnProjects<One extends Pick<Entry, 'project'>>(
  reading: Reading,
  hidden: readonly One[],
): Promise<One[]> {
  const grants = hidden.length === 0 ? [] : await readGrants(reading)
  return hidden.filter(({ project }) => grants.some((grant) => (grant.project ?? project) === project))
}

/**
 * Throws if the `teams` setting in the local plenum.yaml differs from the setting last applied to Vault. Such a
 * mismatch would make Plenum look for entries at the wrong paths.
 *
 * `readLayout` derives the applied setting from Vault's policies. A user who is limited to one project cannot read
 * those policies, so the project's catalog in Vault is the fallback.
 * @throws {CommandError | VaultError}
 */
export async function requireCurrentCheckout(reading: Reading): Promise<void> {
  const { hub, client, signal } = reading
  const [grant] = await readGrants(reading)
  if (grant === undefined) return
  const { teams = 'together' } = hub
  const applied = await (grant.project === undefined
    ? readLayout(client, hub, signal)
    : readPublishedLayout(client, hub, vaultNameOf(hub, grant.project), signal))
  if (applied === undefined || (applied === 'apart') === (teams === 'apart')) return
  throw new CommandError(
    'checkout-outdated',
    `your plenum.yaml is out of date or not applied: it has \`teams: ${teams}\`, but Vault has \`teams: ${applied}\``,
    { hint: notCoveredHint() },
  )
}

/**
 * Returns the error for an entry to which Vault denied access.
 * @throws {CommandError} if the cause is an outdated checkout.
 */
export async function denied(
  reading: Reading,
  entry: Pick<Entry, 'kind' | 'id' | 'project'>,
  what: Action,
): Promise<CommandError> {
  const message = `this token may not ${what} ${titleOf(entry)}`
  const where = (project?: string): string => (project === undefined ? 'all projects' : `project ${visible(project)}`)
  const held = await roleFor(reading, entry.project, what)
  if (held !== undefined) {
    await requireCurrentCheckout(reading)
    return new CommandError('entry-denied', message, {
      hint: `your ${held.role} role in ${where(held.project)} does not cover this entry's path: ${notCoveredHint()}`,
    })
  }
  const owner = reading.hub.projects.find(({ name }) => name === entry.project)?.owner ?? "the hub's operator"
  return new CommandError('entry-denied', message, {
    hint: `ask ${owner} for ${NEEDED[what].text} in ${where(entry.project)}. Run ${plenum('whoami')} to see your roles and whether your login has expired`,
  })
}
