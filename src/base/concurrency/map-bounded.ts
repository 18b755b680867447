/**
 * Runs an async function over many items with a concurrency limit.
 *
 * Invariant: after the first failure, no new item is started, running items are awaited, and the first error is thrown.
 * Retries and timeouts are up to the function.
 */

/**
 * The maximum number of items to process concurrently (at least 1). Pass an object to let the limit change during the
 * run: its `limit` property is read again after each item.
 */
export type ConcurrencyLimit = number | { readonly limit: number }

/** Maps `items` concurrently, up to `bound` at a time, and returns the results in input order. */
export async function mapBounded<T, R>(
  items: readonly T[],
  bound: ConcurrencyLimit,
  map: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  const workers: Promise<void>[] = []
  let next = 0
  let running = 0
  let failure: { readonly error: unknown } | undefined
  const limit = (): number => Math.max(1, typeof bound === 'number' ? bound : bound.limit)
  const isMore = (): boolean => next < items.length && failure === undefined
  const work = async (): Promise<void> => {
    running += 1
    while (isMore() && running <= limit()) {
      const index = next
      next += 1
      try {
        results[index] = await map(items[index] as T, index)
      } catch (error) {
        failure ??= { error }
      }
      start()
    }
    running -= 1
  }
  const start = (): void => {
    while (isMore() && running < limit()) workers.push(work())
  }
  start()
  // `workers` may grow during this loop.
  for (const worker of workers) await worker
  if (failure !== undefined) throw failure.error
  return results
}
