/** The login of the timers that `credentials renew --schedule` and `cluster renew --schedule` write. */
import { silent } from '../../../core/runtime/observer.ts'
import { openHub, shown } from '../../../core/runtime/open-hub.ts'
import type { TimerLogin } from '../../../core/schedule/login.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type RenewalSelection, setUpRenewalTimer } from '../timer.ts'

/** `selection` is undefined if the job renews no credentials. */
export function renewalLogin(
  options: GlobalOptions,
  selection: RenewalSelection | undefined,
  screen: Screen,
): TimerLogin {
  return {
    role: 'renew',
    fix: 'run this command with the `operator` role',
    async setUp(_, preview) {
      if (selection === undefined) return false
      const hub = openHub(options, silent, 'unchecked')
      const login = await interruptible((signal) =>
        setUpRenewalTimer(hub, { ...selection, observer: screen, signal, preview }),
      )
      if (login !== undefined && preview === undefined)
        screen.say(`the timer logs in as ${login.role}, with the credentials in ${shown(login.folder)}`)
      return login !== undefined && preview !== undefined
    },
  }
}
