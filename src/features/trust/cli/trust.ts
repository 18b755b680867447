/** `plenum trust list` and `plenum trust remove`. */
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { describeRequest } from '../../../core/runtime/consent.ts'
import { findHub, nearestHub } from '../../../core/runtime/find-hub.ts'
import type { Flags, GlobalOptions } from '../../../terminal/globals.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { DRY_RUN } from '../../../terminal/shared-options.ts'
import { listConsents, withdrawConsents } from '../trust.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'

export function list({ processEnv }: GlobalOptions, screen: Screen): number {
  const trusted = listConsents(processEnv)
  const rows = trusted.map((one) => [one.folder, one.acceptedAt.slice(0, 10), describeRequest(one)])
  if (rows.length === 0) screen.say('no trusted addresses yet')
  else screen.print(table([['FOLDER', 'SINCE', 'ACCEPTED'], ...rows]).join('\n'))
  screen.document({ trusted })
  return 0
}

export function remove(
  given: string | undefined,
  { hub, processEnv, dryRun = false }: Flags<typeof DRY_RUN>,
  screen: Screen,
): number {
  const folder = given ?? (hub === undefined ? nearestHub() : findHub(hub))?.folder ?? process.cwd()
  const removed = withdrawConsents(folder, processEnv, dryRun)
  if (given !== undefined && removed.length === 0)
    throw new CommandError('call-wrong', visible(`no trusted addresses for ${given}`), {
      hint: `run ${plenum('trust list')} to see the folders`,
    })
  if (dryRun)
    return concludeDryRun(
      screen,
      removed.map((one) => visible(`stop trusting ${describeRequest(one)} for ${one.folder}`)),
    )
  for (const one of removed) screen.say(visible(`no longer trusted for ${one.folder}: ${describeRequest(one)}`))
  if (removed.length === 0) screen.say(visible(`no trusted addresses for ${folder}`))
  screen.document({ removed })
  return 0
}
