/**
 * Detects numbers in JSON that JavaScript would alter: `1.0` becomes `1`, and long integers lose digits. Every
 * connection source uses this check. Pure.
 *
 * Airflow must read back the original value. Python distinguishes `1.0` from `1` and preserves every digit of an
 * integer, while floats are the same doubles in both languages. An `extra` string is therefore converted to an object
 * only if JavaScript would serialize every number with the same value and type. Otherwise `extra` is stored as a
 * string, which Airflow also accepts.
 */

/**
 * Matches escapes, quotes and numbers. Quotes are tracked so that digits inside strings can be ignored. Matching whole
 * strings instead would use regex stack space for every character.
 */
const TOKENS = /\\.|"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/gs

/**
 * Checks whether Python would still read the same numbers from `json` after JavaScript has parsed and serialized it.
 * `json` must be valid JSON.
 */
export function numbersSurvive(json: string): boolean {
  let isText = false
  for (const [token] of json.matchAll(TOKENS)) {
    if (token === '"') isText = !isText
    else if (!isText && !survives(token)) return false
  }
  return true
}

function survives(literal: string): boolean {
  const written = JSON.stringify(Number(literal))
  // Python reads this literal as an integer. It reads -0 as 0.
  if (/^-?\d+$/.test(literal)) return written === literal || literal === '-0'
  // Python reads this literal as a float, with the same value as JavaScript does. The number survives if JavaScript
  // also writes it in a form that Python reads as a float.
  return /[.e]/.test(written)
}
