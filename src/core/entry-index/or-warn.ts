/** An index is published after work that has succeeded, so no failure of it may fail the command. */
import { describeFailure } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'

const HINT = 'the web UI shows older data until `plenum apply` publishes it'

/** Undefined after a failure, which is reported unless the command was interrupted. */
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
