/** `plenum logout`: revokes the saved session and reports the result. */
import { openHub } from '../../../core/runtime/open-hub.ts'
import { listSessions } from '../../../core/runtime/saved-session.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { readVaultEnvironment } from '../../../vault/index.ts'
import { logOut } from '../login.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function logout(options: GlobalOptions, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const result = await interruptible((signal) => logOut(hub, { observer: screen, signal }))
  const { environment } = hub
  screen.document({ ended: result.outcome !== 'no-session', revoked: result.outcome === 'revoked' })
  if (readVaultEnvironment(hub.env.all()).token !== undefined)
    screen.warn('VAULT_TOKEN is set, and commands still use it', 'unset VAULT_TOKEN')
  if (result.outcome === 'not-revoked') {
    screen.fail(
      `your session token was removed from this machine, but not revoked: ${result.reason}`,
      `if someone may have a copy of the token, ask the operator to run ${plenum('people link NAME')}, which revokes your sessions`,
      'login-not-revoked',
    )
    return 1
  }
  screen.say(
    {
      'no-session': `No saved login for ${environment}`,
      revoked: `Logged out of ${environment}`,
      forgotten: `Logged out of ${environment}. The token that you provided is still valid, because Plenum did not create it.`,
    }[result.outcome],
  )
  const others = result.outcome === 'no-session' ? listSessions(hub) : []
  if (others.length > 0)
    screen.warn(
      `you are still logged in to ${others.sort().join(', ')}`,
      'to log out of another Vault, select its environment with -e, or set VAULT_ADDR as you did when you logged in',
    )
  return 0
}
