/** `plenum cluster renew --installed` and `unseal --installed`, which the units of an installed server run. */
import { usageError } from '../../../base/findings/failure.ts'
import { isoMinute } from '../../../base/text/time.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { renewInstalled } from '../host/renew.ts'
import { unsealInstalled } from '../host/unseal.ts'
import type { RenewFlags, UnsealFlags } from './options.ts'

export async function renew(flags: RenewFlags, screen: Screen): Promise<number> {
  rejectOptions(flags, ['deploy', 'only', 'dir', 'schedule'])
  const dryRun = startDryRun(flags, screen)
  const { nodes, problems, isRunning } = await interruptible((signal) =>
    renewInstalled({ ...flags, signal, preview: dryRun?.preview }),
  )
  for (const { message, hint, code } of problems) screen.fail(message, hint, code)
  if (dryRun === undefined) {
    for (const { name, renewed, expiresAt } of nodes)
      screen.say(
        `${name} ${isRunning ? 'serves' : 'is stopped, and will start with'} ${renewed ? 'a new' : 'its current'} certificate, valid until ${isoMinute(Date.parse(expiresAt))}`,
      )
    screen.document({ certificates: nodes, errors: problems })
  } else dryRun.conclude({ errors: problems })
  return problems.length === 0 ? 0 : 1
}

export async function unseal(flags: UnsealFlags, screen: Screen): Promise<number> {
  rejectOptions(flags, ['shares', 'identity', 'keys', 'dir'])
  const dryRun = startDryRun(flags, screen)
  // Not interruptible: systemd stops this command whenever the server restarts, and exit status 1 would fail its unit.
  const { signal } = new AbortController()
  const unsealed = await unsealInstalled({ waitMs: flags.wait, signal, preview: dryRun?.preview })
  if (dryRun !== undefined) return dryRun.conclude()
  screen.document({ unsealed })
  screen.say(unsealed.length === 0 ? 'the server needs no key shares' : `unsealed ${unsealed.join()}`)
  return 0
}

function rejectOptions<Flags>(flags: Flags, names: readonly (keyof Flags & string)[]): void {
  const given = names.find((name) => flags[name] !== undefined)
  if (given !== undefined) throw usageError(`--installed cannot be combined with --${given}`, `omit --${given}`)
}
