/**
 * Formats durations and timestamps the way Vault does. Pure. Durations are in seconds and timestamps in Unix
 * milliseconds.
 */

/**
 * Formats a number of seconds as Vault's warnings do, omitting units that are zero: `768h`, `1h30m`. A duration of 0 is
 * `0s`.
 */
export function shortDuration(seconds: number): string {
  const [hours, minutes, rest] = split(seconds)
  const text = `${hours > 0 ? `${hours}h` : ''}${minutes > 0 ? `${minutes}m` : ''}${rest > 0 ? `${rest}s` : ''}`
  return text === '' ? '0s' : text
}

/** Formats whole seconds as Go does: `768h0m0s`, `30m0s`, `5s`. */
export function goDuration(seconds: number): string {
  const [hours, minutes, rest] = split(seconds)
  if (hours > 0) return `${hours}h${minutes}m${rest}s`
  return minutes > 0 ? `${minutes}m${rest}s` : `${rest}s`
}

function split(seconds: number): [hours: number, minutes: number, seconds: number] {
  return [Math.floor(seconds / 3600), Math.floor((seconds % 3600) / 60), seconds % 60]
}

/** Formats a timestamp as RFC 3339 without trailing fractional zeros, as Go does: `2026-01-02T03:04:05.67Z`. */
export function formatInstant(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.?0+Z$/, 'Z')
}

/** Go's zero time, which represents an unset timestamp. */
export const ZERO_INSTANT = '0001-01-01T00:00:00Z'
