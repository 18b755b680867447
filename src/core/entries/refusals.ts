/**
 * Explains why Vault refuses a login an entry.
 *
 * Invariant: no refusal advises a role that the login has.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { type Grant, grantPolicy, grantsOf, type Hub, vaultNameOf } from '../../hub/index.ts'
import { lookupSelf, type VaultClient } from '../../vault/index.ts'
import { readLayout, readPublishedLayout, unlessDenied } from '../apply/index.ts'
import { type Entry, titleOf } from './entry.ts'

export interface Reading {
  readonly hub: Hub
  readonly client: VaultClient
  readonly signal?: AbortSignal
}

type Action = 'see' | 'read' | 'write'

const NEEDED: Readonly<Record<Action, { readonly roles: readonly Grant['right'][]; readonly text: string }>> = {
  see: { roles: ['review', 'read', 'replace', 'edit'], text: 'the review role or any other' },
  read: { roles: ['read', 'edit'], text: 'the read or edit role' },
  write: { roles: ['replace', 'edit'], text: 'the edit or replace role' },
}

export const NOT_COVERED_HINT =
  "pull the latest plenum.yaml; if it is up to date, ask the hub's operator to run `plenum apply`"

/** An export can be refused thousands of entries, so a client's token is looked up once. */
const policiesOf = new WeakMap<VaultClient, Promise<readonly string[] | 'hidden'>>()

/** The roles that `plenum people` gave the login. None if it has expired. */
export async function readGrants({ hub, client, signal }: Reading): Promise<Grant[]> {
  const asked = policiesOf.get(client) ?? unlessDenied(async () => (await lookupSelf(client, signal)).policies)
  policiesOf.set(client, asked)
  const policies = await asked
  return policies === 'hidden' ? [] : grantsOf(hub).filter((grant) => policies.includes(grantPolicy(hub, grant)))
}

/** The login's role that allows this in the project, if it has one. @throws {VaultError} */
export async function roleFor(reading: Reading, project: string | undefined, what: Action): Promise<Grant | undefined> {
  return (await readGrants(reading)).find(
    (grant) => NEEDED[what].roles.includes(grant.right) && (grant.project ?? project) === project,
  )
}

/** Those of these hidden entries that are in a project where the login has a role. @throws {VaultError} */
export async function inOwnProjects<One extends Pick<Entry, 'project'>>(
  reading: Reading,
  hidden: readonly One[],
): Promise<One[]> {
  const grants = hidden.length === 0 ? [] : await readGrants(reading)
  return hidden.filter(({ project }) => grants.some((grant) => (grant.project ?? project) === project))
}

/**
 * Fails for a person whose plenum.yaml has the entries at other paths than Vault, because `teams` has changed. A role in
 * one project may not read the policies that `readLayout` compares, but it may read the project's catalog.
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
    `your plenum.yaml is out of date or not applied: it has  teams: ${teams} , but Vault has  teams: ${applied}`,
    { hint: NOT_COVERED_HINT },
  )
}

/** The error for an entry that Vault has refused. @throws {CommandError} if the checkout is the cause. */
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
      hint: `your ${held.right} role in ${where(held.project)} does not cover its path: ${NOT_COVERED_HINT}`,
    })
  }
  const owner = reading.hub.projects.find(({ name }) => name === entry.project)?.owner ?? "the hub's operator"
  return new CommandError('entry-denied', message, {
    hint: `ask ${owner} for ${NEEDED[what].text} in ${where(entry.project)}; \`plenum whoami\` shows your roles, and whether your login has expired`,
  })
}
