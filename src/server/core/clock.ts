/**
 * The server's clock. It follows the system clock, but never goes backwards. Setting the system clock back therefore
 * cannot extend the life of a token, secret ID or wrapped response, or restore a deleted version.
 *
 * If the system clock jumps back by a second or more, this clock keeps running at the pace of the monotonic clock.
 * After a smaller jump back, this clock pauses until the system clock catches up. If the system clock jumps ahead of
 * this clock, this clock follows immediately. Anything that expires as a result stays expired.
 *
 * No state is persisted, so after a restart this clock matches the system clock again.
 */

/** Jumps of the system clock that are smaller than this are treated as normal time synchronization. */
const STEP_MS = 1000

/** Both sources return milliseconds: `wall` is Unix time, and `elapsed` is a monotonic clock. */
export function createSteadyClock(wall: () => number, elapsed: () => number): () => number {
  let seenWall = wall()
  let seenElapsed = elapsed()
  /** How far the system clock has been set back, in milliseconds. */
  let ahead = 0
  let last = seenWall
  return () => {
    const wallNow = wall()
    const elapsedNow = elapsed()
    const step = wallNow - seenWall - (elapsedNow - seenElapsed)
    // `ahead` is how far this clock is ahead of the system clock. It grows when the system clock jumps back, and
    // shrinks when the system clock jumps forward.
    if (Math.abs(step) >= STEP_MS) ahead = Math.max(0, Math.round(ahead - step))
    seenWall = wallNow
    seenElapsed = elapsedNow
    last = Math.max(last, wallNow + ahead)
    return last
  }
}
