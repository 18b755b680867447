/**
 * Orders backups and detects wrong timestamps. A new backup gets a higher sequence number than every backup known at
 * that time, so the order does not depend on any clock. Pure.
 */
export interface Dated {
  /** The sequence number. Backups from older releases have none and sort as older than all numbered backups. */
  readonly sequence?: number | undefined
  /** When the backup was taken, in Unix ms. */
  readonly takenAt: number
}

/** The allowed clock difference between two machines. */
const SKEW_MS = 300_000

export function isInFuture({ takenAt }: Dated, now: number): boolean {
  return takenAt > now + SKEW_MS
}

/**
 * Returns a comparator that sorts by sequence number, then by time, newest first. Among equal numbers, a backup dated
 * in the future sorts as the oldest.
 */
export function newestFirst(now: number): (a: Dated, b: Dated) => number {
  return (a, b) =>
    (b.sequence ?? 0) - (a.sequence ?? 0) ||
    Number(isInFuture(a, now)) - Number(isInFuture(b, now)) ||
    b.takenAt - a.takenAt
}

export function nextSequence(known: readonly (Dated | undefined)[]): number {
  return known.reduce((highest, one) => Math.max(highest, one?.sequence ?? 0), 0) + 1
}

/**
 * Returns the backups with a wrong timestamp. A timestamp is wrong if it is in the future or contradicts the order of
 * the sequence numbers. When two backups contradict each other, the one that contradicts more backups is considered
 * wrong. In a tie, both are considered wrong. `backups` must be sorted newest first.
 */
export function misdated<One extends Dated>(backups: readonly One[], now: number): Set<One> {
  const past = backups.filter((one) => !isInFuture(one, now))
  const conflicts = new Map(
    past.map((one, at) => [
      one,
      past.filter((other, place) => (place < at ? one.takenAt - other.takenAt : other.takenAt - one.takenAt) > SKEW_MS),
    ]),
  )
  const countOf = (one: One): number => conflicts.get(one)?.length ?? 0
  return new Set(backups.filter((one) => conflicts.get(one)?.some((other) => countOf(one) >= countOf(other)) ?? true))
}
