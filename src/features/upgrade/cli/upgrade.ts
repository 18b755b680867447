/** `plenum upgrade`: shows the plan, asks for confirmation, and lists what is left for the user. */
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { MIGRATIONS } from '../migrations.ts'
import { changesOf, planUpgrade, upgradeHub, type UpgradePlan } from '../upgrade.ts'
import { warnOfRefusedWrites } from '../writers.ts'
import type { UpgradeFlags } from './options.ts'

const MORE = 'look for more to upgrade, and ask again'

function linesOf(plan: UpgradePlan): string[] {
  return [...changesOf(plan), ...(plan.isComplete ? [] : [MORE])]
}

export function upgrade(options: UpgradeFlags, screen: Screen): Promise<number> {
  return interruptible(async (signal) => {
    const context = { options, observer: screen, signal }
    await warnOfRefusedWrites(context)
    if (options.dryRun === true) return concludeDryRun(screen, linesOf(await planUpgrade(MIGRATIONS, context)))
    const { changes, next, isDeclined } = await upgradeHub(MIGRATIONS, context, (plan) => {
      screen.print(['Plenum will:', ...linesOf(plan).map((line) => `  ${line}`)].join('\n'))
      return confirmOrFail(`make these changes in ${options.environment}`, options, screen)
    })
    if (isDeclined) screen.say(changes.length === 0 ? 'nothing was changed' : 'the upgrade is not finished')
    else screen.say(`environment ${options.environment} is ${changes.length === 0 ? 'already ' : ''}up to date`)
    if (next.length > 0) screen.sayAlways(['Next:', ...next.map((line) => `  ${line}`)].join('\n'))
    screen.document({ isUpToDate: !isDeclined, changes, next })
    return isDeclined ? 1 : 0
  })
}
