/**
 * Redeems an invite link from `plenum people add`: sets the user's password and creates a session.
 *
 * Invariant: the address in the link is never contacted. Only the link's token is used, and only with the selected
 * environment's Vault. The link is single-use, so it is redeemed only after the user has entered a valid password.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { SavedSession } from '../../core/runtime/saved-session.ts'
import { checkNewPassword, type LoginTarget, sessionOf, tryPassword } from '../../core/runtime/new-session.ts'
import { peopleMount } from '../../hub/index.ts'
import { noToken, staticToken, VaultError } from '../../vault/index.ts'
import { setOwnPassword } from '../../vault/userpass.ts'
import { withClient } from '../../vault/with-client.ts'
import { lookupWrapped, unwrapData } from '../../vault/wrapping.ts'
import { loginName } from '../../core/people/person.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Returns the token in an invite link. Error messages never include the link. @throws {CommandError} */
export function parseInvite(hub: OpenHub, link: Sensitive<string>): Sensitive<string> {
  const [, environment, token] =
    /\/ui\/([^/\s]+)\/welcome#wrap=([\w.-]+)(?:&user=[\w.-]+)?$/.exec(link.reveal().trim()) ?? []
  if (environment === undefined || token === undefined)
    throw usageError('not a valid invite link', 'paste the whole link, which contains /welcome#wrap=…')
  // Reject a link for a different environment, but only if that environment uses a remote Vault. For another user's
  // embedded server, the environment's name in the link may differ from its name in this plenum.yaml.
  if (environment !== hub.environment && hub.hub.environments.get(environment)?.kind === 'remote')
    throw usageError(
      `this invite is for environment ${environment}, not ${hub.environment}`,
      `run ${plenum('login --invite', environment)}; the link has not been used`,
    )
  return sensitive(token)
}

/**
 * Redeems the invite and sets the user's password. `newPassword` is called only after Vault has confirmed that the link
 * is still valid.
 * @throws {CommandError | VaultError}
 */
export async function acceptInvite(
  at: LoginTarget,
  invite: Sensitive<string>,
  newPassword: () => Promise<Sensitive<string>>,
): Promise<SavedSession> {
  const { hub, endpoint, signal } = at
  const unusable = (cause: unknown): never => {
    if (!(cause instanceof VaultError && (cause.status === 400 || cause.status === 403))) throw cause
    throw new CommandError(
      'invite-unusable',
      `this invite has expired, has already been used, or was not issued by ${endpoint.address}`,
      {
        hint: `if you have already set your password, run ${plenum('login')}. Otherwise, tell the operator that this link did not work and ask for a new one (${plenum('people link NAME')})`,
        cause,
      },
    )
  }
  await withClient(openClient(endpoint, noToken), (client) => lookupWrapped(client, invite, signal)).catch(unusable)
  const password = await newPassword()
  checkNewPassword(password)
  signal.throwIfAborted()

  // The steps below ignore the abort signal, because stopping halfway would use up the link without setting a password.
  const data = await withClient(openClient(endpoint, staticToken(invite)), unwrapData).catch(unusable)
  const user = { mount: peopleMount(hub.hub), name: loginName(data.at('username').string()) }
  const newLink = `ask the operator for a new link (${plenum(`people link ${user.name}`)})`
  try {
    const login = await tryPassword(at, user, sensitive(data.at('password').string()))
    if (login === 'wrong')
      throw new CommandError('invite-unusable', `this invite link for ${user.name} is no longer valid`, {
        hint: `a newer link has replaced it, the user was removed, or it is not for hub ${hub.hub.name}. Use the newest link, or ${newLink}`,
      })
    if (login === 'denied')
      throw new CommandError('invite-unusable', `hub ${hub.hub.name} does not accept this invite for ${user.name}`, {
        hint: `the account may be locked after wrong passwords, or the link may belong to another hub. It is now used up, so ${newLink}`,
      })
    await withClient(openClient(endpoint, staticToken(login.token)), (client) => setOwnPassword(client, user, password))
    return sessionOf({ kind: 'password', ...user }, login)
  } catch (cause) {
    if (!(cause instanceof VaultError)) throw cause
    throw new CommandError(
      'invite-unusable',
      `setting the password failed, and the invite link cannot be used again: ${cause.message}`,
      {
        hint: newLink,
        cause,
      },
    )
  }
}
