/** `plenum credentials`: lists, renews and retires credentials, or writes a scheduled job that renews them. */
import { openHub } from '../../../core/runtime/open-hub.ts'
import { listCredentials } from '../../../core/credentials/inventory.ts'
import { lockedProblem } from '../../../core/credentials/locked-roles.ts'
import { renewCredentials } from '../renew.ts'
import { retireCredentials } from '../retire.ts'
import { retireSecretIds } from '../retire-chosen.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { credentialsText, printRenewal } from './output.ts'
import { renewalLogin } from './timer-login.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { RENEWS_IN_FOLDER, writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { ListFlags, RenewFlags, RetireFlags } from './options.ts'
import { isoOrNull } from '../../../base/text/time.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function list(options: ListFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const { credentials, hidden, logsSince, locked, isLockoutHidden } = await interruptible((signal) =>
    listCredentials(hub, { ...options, observer: screen, signal }),
  )
  screen.print(credentialsText(credentials, Date.now()))
  if (logsSince !== undefined)
    screen.say(`the last-use times come from audit logs that start on ${isoOrNull(logsSince)?.slice(0, 10)}`)
  else if (options.lastUse)
    screen.say('to show when each credential was last used, pass the audit logs with --audit-log')
  if (hidden.length > 0)
    screen.warn(
      `this token is not allowed to list the secret IDs of these roles: ${hidden.join(', ')}`,
      'use a token with the `operator` role to list all secret IDs',
    )
  if (isLockoutHidden)
    screen.warn(
      'your token is not allowed to list lockouts, so a role shown as valid may be locked out',
      `run ${plenum('verify')}, which logs in as each client and reports any that are locked out`,
    )
  const has = (wanted: string): boolean => credentials.some(({ state }) => state === wanted)
  if (has('missing'))
    screen.fail('a declared role is missing from Vault', `run ${plenum('up')} to create it`, 'role-missing')
  else if (has('ended'))
    screen.fail(
      'a credential has expired or is no longer valid',
      `to replace a secret ID, run ${plenum('credentials renew')}; to replace a host's login, invite the host again`,
      'credentials-ending',
    )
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
  if (options.watch === true && options.hostLogin === undefined) throw usageError('--watch needs --host-login')
  if (options.hostLogin !== undefined)
    return (await import('./host-timer.ts')).renewOnHost(options.hostLogin, options, screen, roles)
  if (options.schedule !== undefined)
    return writeSchedule(
      {
        name: 'credentials',
        summary: 'Renew credentials',
        login: renewalLogin(options, { roles, due: options.due, olderThan: options.olderThan }, screen),
        pod: RENEWS_IN_FOLDER,
      },
      options,
      screen,
    )
  const hub = openHub(options, screen, 'unchecked')
  const dryRun = startDryRun(options, screen)
  const renewed = await interruptible((signal) =>
    renewCredentials(hub, { ...options, roles, observer: screen, signal, preview: dryRun?.preview }),
  )
  if (dryRun !== undefined) {
    const waiting = renewed.waiting.filter(({ role }) => !renewed.issued.includes(role))
    printRenewal({ ...renewed, issued: [], retired: [], waiting }, screen)
    return dryRun.conclude(renewed)
  }
  printRenewal(renewed, screen)
  if (Object.values(renewed).flat().length === 0)
    screen.say(
      `nothing was renewed: ${hub.target.kind === 'remote' ? 'name a role' : `run ${plenum('up')}`} to issue the first credentials`,
    )
  screen.document(renewed)
  return renewed.denied.length === 0 ? 0 : 1
}

export async function retire(options: RetireFlags, screen: Screen, roles: readonly string[]): Promise<number> {
  const { issuer, machine } = options
  const accessors = options.accessor?.length === 0 ? undefined : options.accessor
  const isChosen = (accessors ?? issuer ?? machine) !== undefined
  if (!isChosen && roles.length === 0)
    throw usageError('nothing to retire', 'specify a role, or pass --accessor, --issuer or --machine')
  const hub = openHub(options, screen, 'unchecked')
  const dryRun = startDryRun(options, screen)
  const done = await interruptible((signal) => {
    const how = { ...options, approve: approving(options, screen), observer: screen, signal, preview: dryRun?.preview }
    return isChosen
      ? retireSecretIds(hub, { roles, accessors, issuer, machine }, how)
      : retireCredentials(hub, roles, how)
  })
  if (dryRun !== undefined) return dryRun.conclude()
  screen.say(
    { changed: 'done', declined: 'nothing was changed', unchanged: 'there are no old secret IDs left to retire' }[
      done.outcome
    ],
  )
  screen.document(done)
  return done.outcome === 'declined' ? 1 : 0
}
