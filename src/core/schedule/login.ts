/**
 * Checks that a scheduled job will be able to log in to Vault. The job does not inherit this shell's VAULT_TOKEN, and a
 * session from `plenum login` expires too soon.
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
import { findHelper } from '../runtime/token-helper.ts'

export interface TimerLogin {
  /**
   * The Vault role for the scheduled command. The timer uses this role if the role's credentials are on this machine.
   */
  readonly role: Job
  /** A hint on how to get credentials for the role. */
  readonly fix: string
  /**
   * Sets up the timer's access to Vault. Runs before the timer's files are written. `account` is set for a CronJob that
   * logs in with a service account.
   *
   * In a dry run (`preview` is set), the function must change nothing. It returns true if a real run would leave this
   * machine with the timer's credentials.
   */
  readonly setUp?: (account: PlatformLogin | undefined, preview: Preview | undefined) => Promise<boolean>
}

/**
 * Checks that the timer will have Vault credentials. Returns a warning if the check is inconclusive.
 * @throws {CommandError} if the timer has no credentials
 */
export function requireTimerLogin(
  { target, run, environment, env }: OpenHub,
  scheduler: Scheduler,
  name: string,
  own: TimerLogin | undefined,
  noun: 'timer' | 'service' = 'timer',
): string | undefined {
  if (target.kind !== 'remote') return undefined
  if (own !== undefined && readCredentials(run.credentials(environment, own.role)) !== undefined) return undefined
  const needs = (what: string): string => `to log in to Vault, the ${noun} needs ${what}`
  if (target.auth.kind !== 'ambient')
    return needs(`the credentials specified by \`auth\` for environment ${environment}`)
  if (scheduler === 'kubernetes') return needs(`VAULT_TOKEN in the Secret ${name}`)
  const file = variablesFile(name)
  if (mayExist(file)) return needs(`a valid VAULT_TOKEN in ${file}`)
  if (existsSync(join(homeOf(env.all()), '.vault-token'))) return needs('a valid token in ~/.vault-token')
  if (findHelper(env.all()).program !== undefined) return needs('a valid token from the token helper, without a prompt')
  throw new CommandError(
    'token-missing',
    `the ${noun} was not written, because it has no Vault credentials for environment ${environment}`,
    {
      hint: `${own === undefined ? '' : `${own.fix}, or `}put VAULT_TOKEN in ${file} first`,
    },
  )
}

/** Returns true if the file exists or cannot be checked, for example because only root can read its folder. */
function mayExist(file: string): boolean {
  try {
    accessSync(file)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}
