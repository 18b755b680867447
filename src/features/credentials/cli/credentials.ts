/** `plenum credentials`: lists them, renews them or writes the timer that does, and retires the old ones. */
import { openHub } from '../../../core/runtime/open-hub.ts'
import { listCredentials } from '../inventory.ts'
import { lockedProblem } from '../lockout.ts'
import { renewCredentials } from '../renew.ts'
import { retireCredentials } from '../retire.ts'
import { retireSecretIds } from '../retire-chosen.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import { credentialsText, sayRenewal } from './output.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { hardenedLogin, RENEWS_IN_FOLDER, writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { ListFlags, RenewFlags, RetireFlags } from './options.ts'
import { isoOrNull } from '../../../base/text/time.ts'

export async function list(options: ListFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const { credentials, hidden, logsSince, locked, isLockoutHidden } = await interruptible((signal) =>
    listCredentials(hub, { ...options, observer: screen, signal }),
  )
  screen.print(credentialsText(credentials, Date.now()))
  if (logsSince !== undefined) screen.say(`uses are known since ${isoOrNull(logsSince)?.slice(0, 10)}`)
  else if (options.lastUse) screen.say('the last use is in the audit logs: name them with --audit-log')
  if (hidden.length > 0)
    screen.warn(`this token may not list the secret-ids of ${hidden.join(', ')}`, "an operator's token lists them all")
  if (isLockoutHidden)
    screen.warn(
      'this token cannot see lockouts: a role that is shown as valid may be locked out',
      '`plenum verify` logs in as each reader, and reports one that is',
    )
  const has = (wanted: string): boolean => credentials.some(({ state }) => state === wanted)
  if (has('missing')) screen.fail('Vault lacks a role', '`plenum up` makes it', 'role-missing')
  else if (has('ended'))
    screen.fail('a credential has ended', '`plenum credentials renew` replaces a secret-id', 'credentials-ending')
  for (const { message, hint, code } of locked.map(lockedProblem)) screen.fail(message, hint, code)
  screen.document({
    credentials: credentials.map((one) => ({
      ...one,
      createdAt: isoOrNull(one.createdAt),
      lastUsedAt: isoOrNull(one.lastUsedAt),
      expiresAt: isoOrNull(one.expiresAt),
    })),
    hidden,
    isLockoutHidden,
    logsSince: isoOrNull(logsSince),
  })
  return has('missing') || has('ended') || has('locked') ? 1 : 0
}

export async function renew(options: RenewFlags, screen: Screen, roles: readonly string[]): Promise<number> {
  if (options.schedule !== undefined)
    return writeSchedule(
      { name: 'credentials', summary: 'Renew credentials', login: hardenedLogin('renew'), pod: RENEWS_IN_FOLDER },
      options,
      screen,
    )
  const hub = openHub(options, screen, 'unchecked')
  const renewed = await interruptible((signal) =>
    renewCredentials(hub, { ...options, roles, observer: screen, signal }),
  )
  sayRenewal(renewed, screen)
  if (Object.values(renewed).flat().length === 0)
    screen.say('nothing was renewed: `plenum up` issues the first credentials')
  screen.document(renewed)
  return renewed.denied.length === 0 ? 0 : 1
}

export async function retire(options: RetireFlags, screen: Screen, roles: readonly string[]): Promise<number> {
  const { issuer, machine } = options
  const accessors = options.accessor?.length === 0 ? undefined : options.accessor
  const isChosen = (accessors ?? issuer ?? machine) !== undefined
  if (!isChosen && roles.length === 0)
    throw wrongCall('nothing to retire', 'name a role, or give --accessor, --issuer or --machine')
  const hub = openHub(options, screen, 'unchecked')
  const done = await interruptible((signal) => {
    const how = { ...options, approve: approving(options, screen), observer: screen, signal }
    return isChosen
      ? retireSecretIds(hub, { roles, accessors, issuer, machine }, how)
      : retireCredentials(hub, roles, how)
  })
  screen.say(
    { changed: 'done', declined: 'nothing was changed', unchanged: 'no replaced secret-id is left' }[done.outcome],
  )
  screen.document(done)
  return done.outcome === 'declined' ? 1 : 0
}
