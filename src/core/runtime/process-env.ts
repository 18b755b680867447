/**
 * The environment variables of an operation. Callers pass them in; `processEnvOf` is the only place in `core` and
 * `features` that falls back to those of the process.
 */
import { homedir } from 'node:os'
import type { EnvSource } from '../../hub/index.ts'

export interface ProcessEnvOptions {
  /** The environment variables that the operation reads and its child programs inherit. Default: those of this process. */
  readonly processEnv?: NodeJS.ProcessEnv | undefined
}

/** Exposes only methods, so that printing or serialising an object that contains it does not reveal any values. */
export interface ProcessEnvSource extends EnvSource {
  all(): NodeJS.ProcessEnv
}

export function processEnvOf({ processEnv }: ProcessEnvOptions): NodeJS.ProcessEnv {
  return processEnv ?? process.env
}

export function envSourceOf(options: ProcessEnvOptions): ProcessEnvSource {
  const env = processEnvOf(options)
  return { get: (name) => env[name], all: () => env }
}

export function homeOf(env: NodeJS.ProcessEnv): string {
  return env['HOME'] || homedir()
}

const LOGIN = /^(?:VAULT|BAO|PLENUM)_(?:\w+_)?(?:TOKEN|ROLE_ID|SECRET_ID|JWT)$/

/** Removes Vault credentials from the environment of a child process, which must not inherit Plenum's login. */
export function withoutLogins(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !LOGIN.test(name)))
}
