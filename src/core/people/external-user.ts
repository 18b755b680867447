/**
 * Takes the hub's access from a userpass user who was given it outside Plenum. The auth method may serve other teams,
 * so the user keeps their other policies.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { deleteUser, lookupSelf, readUserPolicies, revokeLogins, writeUser } from '../../vault/index.ts'
import { hasBatchTokens } from '../../vault/userpass.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { warn } from '../runtime/observer.ts'
import type { AccessStep } from '../runtime/steps.ts'
import type { PeopleVault } from './context.ts'
import { type ExternalHolder, readExternalUsers, uncheckedUsersGap } from './external.ts'
import { isSessionOf } from './person.ts'

/** Policies that are no reason to keep a user. An earlier single-server guide gave each operator `server-status`. */
const INCIDENTAL = ['default', 'server-status']

/**
 * Checks that this token can end the user's access, and returns warnings about access that would remain.
 * @throws {CommandError | VaultError}
 */
export async function checkExternalUser({ client, signal }: PeopleVault, user: ExternalHolder): Promise<string[]> {
  const { mount, name, path } = user
  if (isSessionOf(await lookupSelf(client, signal), user))
    throw new CommandError(
      'revocation-of-self',
      `you are logged in as ${name}, so this command would lock you out before it finishes`,
      { hint: 'run this command as another administrator' },
    )
  const sessions = `sys/leases/revoke-prefix/auth/${mount}/login/${name}`
  const may = await capabilitiesOn(client, [path, sessions], signal)
  if (may(path, 'update') === false || may(sessions, 'sudo') === false)
    throw new CommandError(
      'people-needs-administrator',
      `this token may not change ${visible(path)} and revoke that user's sessions; nothing was changed`,
      { hint: 'ask an administrator to run this command' },
    )
  return (await hasBatchTokens(client, user, signal))
    ? [`${visible(path)} gets batch tokens, which cannot be revoked: existing ones keep their access until they expire`]
    : []
}

/** Returns one step for each external user who is called `name`. @throws {CommandError | VaultError} */
export async function externalUserRemovals(at: PeopleVault, name: string): Promise<AccessStep[]> {
  const external = await readExternalUsers(at, name)
  for (const gap of uncheckedUsersGap(external)) warn(at.observer, gap, undefined, 'people-incomplete')
  return Promise.all(external.holders.map((user) => removalOf(at, user)))
}

async function removalOf(at: PeopleVault, user: ExternalHolder): Promise<AccessStep> {
  const { client, observer, signal } = at
  for (const gap of await checkExternalUser(at, user)) warn(observer, gap)
  const readKept = async (): Promise<string[]> =>
    ((await readUserPolicies(client, user, signal)) ?? []).filter((one) => !user.policies.includes(one))
  const kept = await readKept()
  const isDeleted = kept.every((one) => INCIDENTAL.includes(one))
  const where = visible(user.path)
  return {
    says: [
      isDeleted
        ? `remove the user ${where}`
        : `take ${user.policies.join(', ')} from ${where}, who keeps ${visible(kept.join(', '))}`,
      `revoke the sessions of ${where}`,
    ],
    async take() {
      // Sessions go first, because a retry no longer finds the user. They go again in case of a login in between.
      await revokeLogins(client, user, signal)
      if (isDeleted) await deleteUser(client, user, signal)
      else await writeUser(client, user, sensitive({ token_policies: await readKept() }), signal)
      await revokeLogins(client, user, signal)
    },
  }
}
