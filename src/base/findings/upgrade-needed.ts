/** The error for meeting something that an earlier release wrote. */
import { plenum } from './command-line.ts'
import { CommandError } from './failure.ts'

/** `what` is the subject of the message, such as `the Vault service in compose.yaml`. */
export function upgradeNeeded(what: string, environment?: string): CommandError {
  return new CommandError('upgrade-needed', `${what} was set up by an earlier release of Plenum`, {
    hint: `run ${plenum('upgrade', environment)}`,
  })
}
