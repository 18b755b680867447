/** `plenum cluster renew`: renews certificates and credentials, or writes a scheduled job that renews them. */
import { renewCluster } from '../renew.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { printRenewal, renewalLogin } from '../../credentials/cli/index.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { RENEWS_IN_FOLDER, writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { RenewFlags } from './options.ts'

export async function renew(options: RenewFlags, screen: Screen): Promise<number> {
  if (options.schedule !== undefined)
    return writeSchedule(
      {
        name: 'renew',
        summary: 'Renew certificates and credentials',
        login: renewalLogin(options, options.only === 'certificates' ? undefined : {}, screen),
        pod: RENEWS_IN_FOLDER,
      },
      options,
      screen,
    )
  const hub = openHub(options, screen, 'unchecked')
  const dryRun = startDryRun(options, screen)
  const { nodes, credentials, problems } = await interruptible((signal) =>
    renewCluster(hub, { ...options, observer: screen, signal, preview: dryRun?.preview }),
  )
  const status = problems.length + (credentials?.denied.length ?? 0) === 0 ? 0 : 1
  if (dryRun !== undefined) {
    for (const { message, hint, code } of problems) screen.fail(message, hint, code)
    dryRun.conclude({ errors: problems })
    return status
  }
  for (const { name, renewed, expiresAt } of nodes)
    screen.say(
      `${name} ${renewed ? 'serves a new' : 'keeps its current'} certificate, valid until ${expiresAt.slice(0, 10)}`,
    )
  if (credentials !== undefined) printRenewal(credentials, screen)
  for (const { message, hint, code } of problems) screen.fail(message, hint, code)
  screen.document({ certificates: nodes, credentials, errors: problems })
  return status
}
