/**
 * Orders backups, and finds those whose time cannot be right. Each backup gets a higher number than all that are known
 * when it is taken, so the order depends on no clock. Pure.
 */
export interface Dated {
  /** Absent in backups of older releases, which count as older than all numbered ones. */
  readonly sequence?: number | undefined
  /** Unix ms. */
  readonly takenAt: number
}

/** How far the clocks of two machines may differ. */
const SKEW_MS = 300_000

export function isInFuture({ takenAt }: Dated, now: number): boolean {
  return takenAt > now + SKEW_MS
}

/** A comparator. Where the numbers do not decide, a time in the future counts as the oldest. */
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
 * The backups that are dated in the future, or whose time contradicts the order. Of two that contradict each other, the
 * wrong one is the one that contradicts more; in a tie neither is trusted. `backups` has the newest first.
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
