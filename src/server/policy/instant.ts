/** Parses timestamps in policies: RFC 3339 or Unix seconds. For durations, see `logical/duration.ts`. */

/** Returns the time in Unix milliseconds, or `undefined` if the string is neither RFC 3339 nor Unix seconds. */
export function parseInstant(text: string): number | undefined {
  if (/^\d{1,12}$/.test(text)) return Number(text) * 1000
  const rfc3339 = /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(?:\.\d+)?(?:[Zz]|[+-]\d\d:\d\d)$/
  const milliseconds = rfc3339.test(text) ? Date.parse(text.toUpperCase()) : Number.NaN
  return Number.isNaN(milliseconds) ? undefined : milliseconds
}
