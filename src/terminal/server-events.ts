/**
 * Converts an event of the embedded server into a warning or an error. Pure.
 *
 * Invariant (security statement S10): a message contains only names, numbers and locations on this machine, and never
 * data that a client sent.
 */
import type { ServerEvent } from '../server/index.ts'
import { reasonOf } from './error-reason.ts'

interface LogEvent {
  readonly level: 'warn' | 'error'
  readonly text: string
}

const warning = (text: string): LogEvent => ({ level: 'warn', text })
const error = (text: string): LogEvent => ({ level: 'error', text })

export function logEventOf(event: ServerEvent): LogEvent {
  switch (event.kind) {
    case 'audit-failed':
      return error(
        `audit device ${event.path} cannot write entries, so requests are rejected unless another device records them: ${reasonOf(event.error)}`,
      )
    case 'audit-recovered':
      return warning(
        `audit device ${event.path} has recovered; requests made during the failure are missing from its log`,
      )
    case 'audit-redirected':
      return warning(
        `audit device ${event.path} is not a file in this server's audit folder, so its entries are printed instead`,
      )
    case 'login-refused':
      return warning(
        event.secretId === 'expired'
          ? `login failed for role ${event.role}: the secret_id has expired`
          : `login failed for role ${event.role}: the secret_id is wrong, was destroyed, or has no uses left`,
      )
    case 'login-locked':
      return warning(
        `${event.role === '' ? 'a user' : `role ${event.role}`} is locked out for ${event.seconds} s after too many failed logins`,
      )
    case 'internal-error':
      return error(`internal error: ${reasonOf(event.error)}`)
  }
}

/**
 * Returns a filter that lets each distinct error through at most once a minute. Otherwise, a problem such as a full
 * disk could flood the log.
 */
export function onceAMinute(now: () => number): (news: LogEvent) => boolean {
  const told = new Map<string, number>()
  return ({ level, text }) => {
    if (level !== 'error') return true
    const time = now()
    if (time - (told.get(text) ?? Number.NEGATIVE_INFINITY) < QUIET_MS) return false
    // Remove expired messages, so that the map does not keep growing while the server runs.
    for (const [old, at] of told) if (time - at >= QUIET_MS) told.delete(old)
    told.set(text, time)
    return true
  }
}

const QUIET_MS = 60_000
