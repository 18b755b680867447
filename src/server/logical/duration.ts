/** Durations and points in time as Vault prints them. Pure; durations are seconds, instants are Unix milliseconds. */

/** As warnings print them, without empty parts: `768h`, `1h30m`, `0s`. Whole seconds. */
export function shortDuration(seconds: number): string {
  const [hours, minutes, rest] = split(seconds)
  const text = `${hours > 0 ? `${hours}h` : ''}${minutes > 0 ? `${minutes}m` : ''}${rest > 0 ? `${rest}s` : ''}`
  return text === '' ? '0s' : text
}

/** As Go prints them: `768h0m0s`, `30m0s`, `5s`. Whole seconds. */
export function goDuration(seconds: number): string {
  const [hours, minutes, rest] = split(seconds)
  if (hours > 0) return `${hours}h${minutes}m${rest}s`
  return minutes > 0 ? `${minutes}m${rest}s` : `${rest}s`
}

function split(seconds: number): [hours: number, minutes: number, seconds: number] {
  return [Math.floor(seconds / 3600), Math.floor((seconds % 3600) / 60), seconds % 60]
}

/** RFC 3339 with as many fractional digits as needed, as Go prints it: `2026-01-02T03:04:05.67Z`. */
export function formatInstant(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.?0+Z$/, 'Z')
}

/** How Go prints a time that is not set. */
export const ZERO_INSTANT = '0001-01-01T00:00:00Z'
