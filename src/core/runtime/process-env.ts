/**
 * The environment variables of an operation, as passed in by the caller. If the caller passes none, `processEnvOf` uses
 * `process.env`. No other function in `core` or `features` has this fallback.
 */
import type { EnvSource } from '../../hub/index.ts'
import { withoutDelivered } from './delivered.ts'

export { homeOf } from './config-folder.ts'

export interface ProcessEnvOptions {
  /** The environment variables for the operation and its child processes. Default: `process.env`. */
  readonly processEnv?: NodeJS.ProcessEnv | undefined
}

/** Exposes only methods, so that no values are revealed if a containing object is printed or serialised. */
export interface ProcessEnvSource extends EnvSource {
  /** For child processes. Unlike `get`, it includes the values that Plenum itself put into the shell. */
  all(): NodeJS.ProcessEnv
}

export function processEnvOf({ processEnv }: ProcessEnvOptions): NodeJS.ProcessEnv {
  return processEnv ?? process.env
}

export function envSourceOf(options: ProcessEnvOptions): ProcessEnvSource {
  const env = processEnvOf(options)
  const own = withoutDelivered(env)
  return { get: (name) => own[name], isDelivered: (name) => own[name] !== env[name], all: () => env }
}
