/**
 * Turns a failure to publish an index into a warning. Publishing happens after the command's main work has succeeded,
 * so it must not fail the command.
 */
import { describeFailure } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'

const HINT = 'the web UI will show outdated data until you run `plenum apply`'

/** Runs `work`. If it fails, returns undefined and warns, unless the command was interrupted. */
export async function orWarn<T>(
  { observer, signal }: OperationOptions,
  what: string,
  work: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    const [problem] = describeFailure(error).problems
    if (!signal.aborted) warn(observer, `${what} was not published: ${problem?.message ?? 'unknown error'}`, HINT)
    return undefined
  }
}
