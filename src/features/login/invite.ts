/**
 * Turns the link of `plenum people add` into a password and a session.
 *
 * Invariant: the link's own address is never contacted. Only its token is used, at the Vault of the chosen environment.
 * The link works once, so it is redeemed only when an acceptable password is at hand.
 */
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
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

/** Returns the link's token. No error quotes the link. @throws {CommandError} */
export function parseInvite(hub: OpenHub, link: Sensitive<string>): Sensitive<string> {
  const [, environment, token] = /\/ui\/([^/\s]+)\/welcome#wrap=([\w.-]+)$/.exec(link.reveal().trim()) ?? []
  if (environment === undefined || token === undefined)
    throw wrongCall('this is not an invite link', 'paste the whole link, which ends with /welcome#wrap=…')
  // Somebody else's embedded server may be declared here under another name.
  if (environment !== hub.environment && hub.hub.environments.get(environment)?.kind === 'remote')
    throw wrongCall(
      `this invite is for environment ${environment}, not ${hub.environment}`,
      `run \`plenum login --invite -e ${environment}\`; the link has not been used`,
    )
  return sensitive(token)
}

/** `newPassword` is called once Vault has confirmed that the link still works. @throws {CommandError | VaultError} */
export async function acceptInvite(
  at: LoginTarget,
  invite: Sensitive<string>,
  newPassword: () => Promise<Sensitive<string>>,
): Promise<SavedSession> {
  const { hub, endpoint, signal } = at
  const unusable = (cause: unknown): never => {
    if (!(cause instanceof VaultError && (cause.status === 400 || cause.status === 403))) throw cause
    throw new CommandError('invite-unusable', `this invite has expired, was used, or is not from ${endpoint.address}`, {
      hint: 'if you have set your password, run `plenum login`. Otherwise ask the operator for a new link (`plenum people link NAME`), and tell them that this one did not work',
      cause,
    })
  }
  await withClient(openClient(endpoint, noToken), (client) => lookupWrapped(client, invite, signal)).catch(unusable)
  const password = await newPassword()
  checkNewPassword(password)
  signal.throwIfAborted()

  // Nothing below takes the signal: stopping halfway would use up the link and set no password.
  const data = await withClient(openClient(endpoint, staticToken(invite)), unwrapData).catch(unusable)
  const user = { mount: peopleMount(hub.hub), name: loginName(data.at('username').string()) }
  const newLink = `ask the operator for a new link (\`plenum people link ${user.name}\`)`
  try {
    const login = await tryPassword(at, user, sensitive(data.at('password').string()))
    if (typeof login === 'string')
      throw new CommandError('invite-unusable', `hub ${hub.hub.name} does not accept this invite for ${user.name}`, {
        hint: `a newer link replaced it, it is for another hub, or the name is locked for 15 minutes; use the newest link, or ${newLink}`,
      })
    await withClient(openClient(endpoint, staticToken(login.token)), (client) => setOwnPassword(client, user, password))
    return sessionOf({ kind: 'password', ...user }, login)
  } catch (cause) {
    if (!(cause instanceof VaultError)) throw cause
    throw new CommandError('invite-unusable', `the link was used, but setting the password failed: ${cause.message}`, {
      hint: newLink,
      cause,
    })
  }
}
