/** Parses durations in Vault's grammar: numbers with units, as in `500ms`, `1.5h`, `1h30m` or `90d`. Pure. */

const MILLISECONDS: ReadonlyMap<string, number> = new Map([
  ['ns', 1e-6],
  ['us', 1e-3],
  ['µs', 1e-3],
  ['μs', 1e-3],
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
])

/** Vault stores durations as 64-bit nanosecond counts. */
const MAX_VAULT_SECONDS = 9_223_372_036
/** One million days. Adding this to the current time still gives a valid date. */
const MAX_MS = 86_400_000_000_000

/**
 * Parses a duration from an option or plenum.yaml into whole milliseconds. The unit is required. Returns undefined for
 * an invalid duration.
 */
export function durationMs(text: string): number | undefined {
  const ms = sumUnits(text)
  return ms !== undefined && ms <= MAX_MS ? Math.round(ms) : undefined
}

/** Parses a duration into seconds, like the Vault server. A number without a unit means seconds. */
export function parseDurationSeconds(text: string): number | undefined {
  if (text.length > 100) return undefined
  const ms = /^\d{1,10}$/.test(text) ? Number(text) * 1000 : sumUnits(text)
  return ms !== undefined && ms / 1000 <= MAX_VAULT_SECONDS ? ms / 1000 : undefined
}

/** Parses a duration into milliseconds, without rounding or a range check. */
export function sumUnits(text: string): number | undefined {
  let total = 0
  let rest = text
  do {
    const part = /^(\d+(?:\.\d+)?)(ns|us|µs|μs|ms|s|m|h|d)/.exec(rest)
    const unit = MILLISECONDS.get(part?.[2] ?? '')
    if (part === null || unit === undefined) return undefined
    total += Number(part[1]) * unit
    rest = rest.slice(part[0].length)
  } while (rest !== '')
  return total
}
