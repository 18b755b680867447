/** The one-line form of an invitation, and its redemption on the host. */
import { existsSync } from 'node:fs'
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { type HostPurpose, inviteCommand } from '../../hub/access/host-roles.ts'
import { type JsonRecord, noToken, staticToken, VaultClient, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { lookupWrapped, unwrapData } from '../../vault/wrapping.ts'
import { HOST_IDENTITY, HOST_ROLES, HOST_VAULT, type HostLogin, parseHostLogin, readHostLogin } from './login-file.ts'
import { hostConnection } from './session.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Everything but `token` can be read without redeeming the invitation, so a host can check and preview first. */
export interface Invitation extends Pick<HostLogin, 'hub' | 'environment' | 'purpose' | 'host' | 'vault' | 'roles'> {
  /** In Unix ms, by Vault's clock. */
  readonly expiresAt: number
  /** Vault's wrapping token. */
  readonly token: Sensitive<string>
}

export interface Redeemed {
  readonly login: HostLogin
  readonly details: Sensitive<JsonRecord>
}

const PREFIX = 'plenum-invitation-1.'

const CONTENT = z.intersection(
  HOST_IDENTITY,
  z.object({
    vault: HOST_VAULT,
    roles: HOST_ROLES,
    expiresAt: z.number().min(0).max(8e15),
    token: z
      .string()
      .regex(/^[!-~]+$/)
      .transform(sensitive),
  }),
)

export function invitationText(invitation: Invitation): Sensitive<string> {
  return invitation.token.map(
    (token) => PREFIX + Buffer.from(JSON.stringify({ ...invitation, token })).toString('base64url'),
  )
}

/** Sends no request, and never repeats the text, which may be another secret. @throws {CommandError} */
export function parseInvitation(text: string, purpose: HostPurpose): Invitation {
  const family = (of: HostPurpose): string => `plenum ${of === 'maintenance' ? 'monitor' : 'credentials'}`
  const invalid = (why: string, hint = `pipe the output of \`${family(purpose)} invite\` into this command`) =>
    new CommandError('invitation-invalid', `${why}; nothing was changed`, { hint })
  const line = text.replaceAll(/\s/g, '')
  if (line === '') throw invalid('no invitation was given')
  if (!line.startsWith(PREFIX))
    throw /^plenum-invitation-\d+\./.test(line)
      ? invalid('the invitation was created by a newer version of Plenum', 'upgrade Plenum on this host')
      : invalid('the input is not an invitation')
  const { data } = CONTENT.safeParse(parseRecord(Buffer.from(line.slice(PREFIX.length), 'base64url').toString()))
  if (data === undefined) throw invalid('the invitation is incomplete or damaged')
  if (family(data.purpose) === family(purpose)) return data
  throw invalid(`this invitation is for \`${family(data.purpose)} join\``, 'pass it to that command')
}

/** Checks that Vault is reachable and the invitation is unused, without using it. @throws {CommandError | VaultError} */
export function checkInvitation(invitation: Invitation, signal: AbortSignal): Promise<void> {
  return withClient(new VaultClient({ ...hostConnection(invitation.vault), tokens: noToken }), (client) =>
    lookupWrapped(client, invitation.token, signal).catch((error: unknown) => explainRefusal(invitation, error)),
  )
}

/**
 * Uses the invitation up. Run `renewHost` once the login is stored: its first secret ID expires within an hour.
 * If the host has joined before, the login takes over the secret IDs that `loginFile` tracks.
 * @throws {CommandError | VaultError}
 */
export async function redeemInvitation(
  invitation: Invitation,
  signal: AbortSignal,
  loginFile?: string,
): Promise<Redeemed> {
  const earlier = loginFile !== undefined && existsSync(loginFile) ? readHostLogin(loginFile) : undefined
  await checkInvitation(invitation, signal)
  const tokens = staticToken(invitation.token)
  const data = await withClient(new VaultClient({ ...hostConnection(invitation.vault), tokens }), (client) =>
    unwrapData(client).catch((error: unknown) => explainRefusal(invitation, error)),
  )
  const login = parseHostLogin(data.at('login').optional()?.string() ?? '')
  const details = parseRecord(data.at('details').optional()?.string() ?? '')
  const named = (one: Omit<Invitation, 'expiresAt' | 'token'>): string =>
    JSON.stringify([one.hub, one.environment, one.purpose, one.host, one.vault, one.roles])
  if (login === undefined || details === undefined || named(login) !== named(invitation))
    throw new CommandError('invitation-invalid', 'the invitation does not match what Vault holds for it', {
      hint: `create a new one with \`${inviteCommand(invitation)}\``,
    })
  const tracked = earlier !== undefined && earlier.clusterId === login.clusterId ? earlier.tracked : []
  return {
    login: { ...login, tracked: tracked.filter(({ role }) => login.roles.some(({ name }) => name === role)) },
    details: sensitive(details as JsonRecord),
  }
}

function explainRefusal(invitation: Invitation, cause: unknown): never {
  if (!(cause instanceof VaultError) || (cause.status !== 400 && cause.status !== 403)) throw cause
  const { expiresAt, host, environment } = invitation
  const state =
    Date.now() < expiresAt
      ? 'was already redeemed'
      : `expired at ${new Date(expiresAt).toISOString()}, or was redeemed before that`
  throw new CommandError('invitation-used', `the invitation ${state}; nothing was changed`, {
    hint: `create a new one with \`${inviteCommand(invitation)}\`\nif you did not redeem it, somebody else may have: first run ${plenum(`revoke host:${host}`, environment)}`,
    cause,
  })
}
