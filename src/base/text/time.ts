/** Formats Unix milliseconds as ISO 8601 in UTC. */

/** `2026-01-31T12:00Z` */
export function isoMinute(time: number): string {
  return `${new Date(time).toISOString().slice(0, 16)}Z`
}

/** `2026-01-31T12:00:00Z` */
export function isoSecond(time: number): string {
  return new Date(time).toISOString().replace(/\.\d+Z$/, 'Z')
}

/** Formats a time for JSON output. Returns null if the time is unknown. */
export function isoOrNull(time: number | null | undefined): string | null {
  return time === undefined || time === null ? null : new Date(time).toISOString()
}
