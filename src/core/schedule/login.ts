/**
 * Checks that a timer can log in. A timer does not inherit this shell's VAULT_TOKEN, and a saved session soon expires.
 */
import { accessSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { PlatformLogin } from '../../hub/index.ts'
import type { Job } from '../runtime/connect.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { Preview } from '../runtime/preview.ts'
import { homeOf } from '../runtime/process-env.ts'
import type { Scheduler } from './periods.ts'
import { variablesFile } from './timer.ts'

export interface TimerLogin {
  /** The command's own role, which is used if its credentials are on this machine. */
  readonly role: Job
  /** A hint on how to get credentials for the role. */
  readonly fix: string
  /**
   * Runs before the timer is written. `account` is the login of a CronJob that has its own service account. If
   * `preview` is set, the function must change nothing. It must then return whether a real run would leave credentials
   * on this machine.
   */
  readonly setUp?: (account: PlatformLogin | undefined, preview: Preview | undefined) => Promise<boolean>
}

/**
 * Checks that the timer has a login. Returns a warning if this command cannot confirm that.
 * @throws {CommandError} if the timer has no login
 */
export function requireTimerLogin(
  { target, run, environment, env }: OpenHub,
  scheduler: Scheduler,
  name: string,
  own: TimerLogin | undefined,
  noun: 'timer' | 'service' = 'timer',
): string | undefined {
  if (target.kind === 'embedded') return undefined
  if (own !== undefined && readCredentials(run.credentials(environment, own.role)) !== undefined) return undefined
  const needs = (what: string): string => `the ${noun} has no login of its own, so it needs ${what}`
  if (target.auth.kind !== 'ambient')
    return needs(`the credentials specified by \`auth\` for environment ${environment}`)
  if (scheduler === 'kubernetes') return needs(`VAULT_TOKEN in the Secret ${name}`)
  const file = variablesFile(name)
  if (mayExist(file)) return needs(`a valid VAULT_TOKEN in ${file}`)
  if (existsSync(join(homeOf(env.all()), '.vault-token'))) return needs('a valid token in ~/.vault-token')
  throw new CommandError(
    'token-missing',
    `the ${noun} was not written, because it would not be able to log in to ${environment}`,
    {
      hint: `${own === undefined ? '' : `${own.fix}, or `}put VAULT_TOKEN in ${file} first`,
    },
  )
}

/**
 * Returns true unless the file definitely does not exist. Plenum cannot always tell, because the file's folder may be
 * readable only by root.
 */
function mayExist(file: string): boolean {
  try {
    accessSync(file)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}
