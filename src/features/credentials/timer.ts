/** Gives the scheduled renewal job a login of its own. */
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'
import { type EntryOptions, inChangeSession } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { accessOf, isConfined, shortRoleName, TIMER } from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import type { RenewCredentialsOptions } from './renew.ts'

export type RenewalSelection = Pick<RenewCredentialsOptions, 'roles' | 'due' | 'olderThan'>

/**
 * Creates the `renew` role and its credentials, and returns them. Returns undefined if the job cannot use that role.
 * A failure is only a warning, because the job may have another login.
 */
export async function setUpRenewalTimer(
  open: OpenHub,
  options: EntryOptions & PreviewOptions & RenewalSelection,
): Promise<{ readonly role: string; readonly folder: string } | undefined> {
  const role = timerRoles(open).find(({ short }) => short === TIMER.renew)
  if (role === undefined || open.target.kind !== 'remote' || isConfined(open.target)) return undefined
  if (needsOperator(open, options)) {
    warn(
      options.observer,
      "the timer needs a token of the `operator` role: the `renew` role replaces neither the operator's secret ID nor one that never expires",
      'to give the timer a login of its own, select the credentials with --due only',
    )
    return undefined
  }
  try {
    const folder = await inChangeSession(open, options, (session) => setUpTimerLogin(open, role, session))
    return { role: role.name, folder }
  } catch (error) {
    if (!(error instanceof VaultError || error instanceof CommandError || error instanceof ProblemsError)) throw error
    options.signal.throwIfAborted()
    const { folder } = open.run.credentials(open.environment, role.short)
    warn(
      options.observer,
      `could not create or check the timer's login in ${shown(folder)}: ${error.message}`,
      'run this command again with the `operator` role',
    )
    return undefined
  }
}

function needsOperator(open: OpenHub, { roles = [], due, olderThan }: RenewalSelection): boolean {
  if (roles.includes('operator')) return true
  if (olderThan === undefined && (roles.length === 0 || due !== undefined)) return false
  const all = [
    ...accessOf(open.hub, open.target).roles.map((one) => ({ ...one, short: shortRoleName(one) })),
    ...timerRoles(open),
  ]
  return all.some(
    ({ short, settings }) => settings['secret_id_ttl'] === 0 && (roles.length === 0 || roles.includes(short)),
  )
}
