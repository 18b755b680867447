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
 * Returns a comparator that sorts backups by sequence number and then by time, newest first. If backups share a
 * sequence number, one with a timestamp in the future counts as the oldest.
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
 * Returns the backups with a wrong timestamp. `backups` must be sorted newest first.
 *
 * A timestamp in the future is always wrong. In addition, two backups conflict if their timestamps and sequence numbers
 * are in opposite order. The backup with more conflicts overall is considered wrong. In a tie, both are.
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
