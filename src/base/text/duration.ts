/** Reads a length of time as people write it. */
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** `500ms`, `2s`, `1m`, `1h`, `90d` -> milliseconds. Undefined for any other text. */
export function durationMs(text: string): number | undefined {
  const [, digits, unit = ''] = /^(\d{1,6})(ms|s|m|h|d)$/.exec(text) ?? []
  return digits === undefined ? undefined : Number(digits) * (UNITS[unit] ?? 0)
}
