/** Makes sure that a timer has a way to log in. It gets neither this shell's VAULT_TOKEN nor, for long, a saved session. */
import { accessSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { PlatformLogin } from '../../hub/index.ts'
import type { Job } from '../runtime/connect.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { homeOf } from '../runtime/process-env.ts'
import type { Scheduler } from './periods.ts'
import { variablesFile } from './timer.ts'

export interface TimerLogin {
  /** The role of its own that the command uses where this machine has it. */
  readonly role: Job
  /** How to get that role. */
  readonly fix: string
  /** Runs before the timer is written. `account` is the login of a CronJob that has its own service account. */
  readonly setUp?: (account: PlatformLogin | undefined) => Promise<void>
}

/** Returns a warning if the login cannot be confirmed from here. @throws {CommandError} if there is none */
export function requireTimerLogin(
  { target, run, environment, env }: OpenHub,
  scheduler: Scheduler,
  name: string,
  own: TimerLogin | undefined,
  noun: 'timer' | 'service' = 'timer',
): string | undefined {
  if (target.kind === 'embedded') return undefined
  if (own !== undefined && readCredentials(run.credentials(environment, own.role)) !== undefined) return undefined
  const needs = (what: string): string => `the ${noun} has no login of its own, and needs ${what}`
  if (target.auth.kind !== 'ambient') return needs(`the credentials that \`auth\` of ${environment} refers to`)
  if (scheduler === 'kubernetes') return needs(`VAULT_TOKEN in the Secret ${name}`)
  const file = variablesFile(name)
  if (mayExist(file)) return needs(`a valid VAULT_TOKEN in ${file}`)
  if (existsSync(join(homeOf(env.all()), '.vault-token'))) return needs('a valid token in ~/.vault-token')
  throw new CommandError('token-missing', `the ${noun} could not log in to ${environment}, so it was not written`, {
    hint: `${own === undefined ? '' : `${own.fix}, or `}put VAULT_TOKEN in ${file} first`,
  })
}

/** Its folder may be readable only by root. */
function mayExist(file: string): boolean {
  try {
    accessSync(file)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}
