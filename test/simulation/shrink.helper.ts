/**
 * Makes a failing sequence as short as possible. Each attempt needs a new world, so this shrinker removes large chunks
 * first and does not change the steps' choices. fast-check's own shrinking would need thousands of attempts.
 */
import type { Failure } from './simulate.helper.ts'
import type { Step } from './step.helper.ts'

/**
 * Returns the shortest failure found that violates the same invariant as `first`. Stops early when `hasTime` returns
 * false.
 */
export async function shrink(
  first: Failure,
  attempt: (steps: readonly Step[]) => Promise<Failure | undefined>,
  hasTime: () => boolean,
): Promise<Failure> {
  let best = first
  const tryOut = async (steps: readonly Step[]): Promise<boolean> => {
    const failure = hasTime() ? await attempt(steps) : undefined
    if (failure?.violation.invariant !== first.violation.invariant) return false
    best = failure
    return true
  }
  for (let size = best.steps.length - 1; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    let start = 0
    while (start < best.steps.length - 1) {
      const end = Math.min(start + size, best.steps.length - 1)
      if (!(await tryOut(best.steps.toSpliced(start, end - start)))) start = end
    }
  }
  for (let index = 0; index < best.steps.length; index += 1) {
    const step = best.steps[index]
    if (step?.cut !== undefined) await tryOut(best.steps.with(index, { ...step, cut: undefined }))
  }
  return best
}
