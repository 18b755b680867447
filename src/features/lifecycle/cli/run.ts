/**
 * `plenum run`: reports which Vault Airflow will read from, then runs the command. Plenum's own output goes to stderr.
 */
import { shortRoleName } from '../../../hub/index.ts'
import { openHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { describeIdentity } from '../../../core/runtime/identity.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { watchInterruption } from '../../../terminal/interrupt.ts'
import { exitAsProgram } from '../../../terminal/program.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { usesLocalVault } from '../../../core/runtime/with-vault.ts'
import { type Ready, runWithAirflow } from '../run.ts'
import type { RunFlags } from './options.ts'
import { reportStartupApply } from './hold.ts'
import { enterMissing } from './enter-missing.ts'
import { fillOnFirstUse } from './fill.ts'

export function run(options: RunFlags, screen: Screen, command: readonly string[]): Promise<number> {
  return exitAsProgram('run', command, screen, async (given) => {
    const opened = openHub(options, screen, 'unchecked')
    const hub = usesLocalVault(opened) ? reopenHub(opened, 'by-project') : opened
    const interruption = watchInterruption()
    try {
      await fillOnFirstUse(hub, interruption.signal, screen)
      return await runWithAirflow(hub, command, {
        ...given,
        project: options.project,
        observer: screen,
        signal: interruption.signal,
        complete: (report) => enterMissing(hub, report, options, screen),
        onReady(ready) {
          interruption.release()
          if (options.project === undefined && ready.project !== undefined && hub.hub.projects.length > 1)
            screen.say(`plenum: using project ${ready.project}, the only project that you can read`)
          reportReady(`${hub.hub.name} (${hub.environment})`, ready, screen)
        },
      })
    } finally {
      interruption.release()
    }
  })
}

function reportReady(hub: string, { endpoint, login, report }: Ready, screen: Screen): void {
  if (report === undefined) for (const warning of login.settings.warnings) warn(screen, warning)
  else reportStartupApply(report, screen)
  const who =
    login.own === undefined
      ? `role ${shortRoleName(login.role)}`
      : `the credentials of ${describeIdentity(login.own.identity)}`
  screen.say(`plenum: Airflow reads hub ${hub} from ${endpoint.address} with ${who}`)
}
