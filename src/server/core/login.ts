/**
 * Runs a login through its auth method and counts failures for user lockout.
 *
 * Invariant: the lockout is checked both before and after the auth method runs. The first check avoids wasted work for
 * a locked-out user. The second keeps an attacker from exceeding the limit by sending many guesses at once (security
 * statement S2).
 */
import { LogicalError, type LogicalResponse, type LoginName, permissionDenied } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'
import { loginNameOf } from './login-name.ts'
import type { MountEntry } from './mounts.ts'
import { performRequest } from './perform.ts'
import type { Session } from './session.ts'

/** Handles a request to an unauthenticated path. Requests that are not logins skip the lockout checks. */
export function performLogin(exchange: Exchange, session: Session): LogicalResponse | Promise<LogicalResponse> {
  const { mounted } = exchange
  const name = session.lockout === undefined ? undefined : loginNameOf(exchange)
  if (name === undefined || mounted === undefined) return performRequest(exchange)
  return countedLogin(name, mounted.entry, exchange, session)
}

async function countedLogin(
  name: LoginName,
  mount: MountEntry,
  exchange: Exchange,
  session: Session,
): Promise<LogicalResponse> {
  const { lockout, now, report } = session
  const config = session.userLockout(mount)
  const refuseLocked = (): void => {
    if (lockout?.isLocked(name, config, now()) === true) throw permissionDenied()
  }
  refuseLocked()
  try {
    const response = await performRequest(exchange)
    refuseLocked()
    if (response.kind === 'grant') lockout?.clear(name)
    return response
  } catch (error) {
    if (error instanceof LogicalError && error.code === 'invalid-credentials') {
      refuseLocked()
      lockout?.failed(name, config, now())
      const { path } = mount
      if (error.flaw !== undefined) report({ kind: 'login-refused', mount: path, ...error.flaw })
      if (lockout?.isLocked(name, config, now()) === true)
        report({ kind: 'login-locked', mount: path, role: error.flaw?.role ?? '', seconds: config.duration })
    }
    throw error
  }
}
