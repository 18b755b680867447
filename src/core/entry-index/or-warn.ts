/**
 * Turns a failure to publish an index into a warning. Publishing happens after the command's main work has succeeded,
 * so it must not fail the command.
 */
import { describeFailure } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'

const outdatedHint = (): string => `the web UI will show outdated data until you run ${plenum('apply')}`

/**
 * Runs `work`. If `work` fails, returns undefined and shows a warning. There is no warning if the command was
 * interrupted.
 */
export async function orWarn<T>(
  { observer, signal }: OperationOptions,
  what: string,
  work: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    const [problem] = describeFailure(error).problems
    if (!signal.aborted)
      warn(observer, `${what} was not published: ${problem?.message ?? 'unknown error'}`, outdatedHint())
    return undefined
  }
}
