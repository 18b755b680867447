/**
 * Detects numbers in JSON that JavaScript would alter: `1.0` becomes `1`, and long integers lose digits. The check
 * applies to connections from every source. Pure.
 *
 * Airflow would notice such changes, because Python distinguishes `1.0` from `1` and keeps every digit of an integer.
 * (Floats have the same precision in both languages.) Plenum therefore converts an `extra` string to an object only if
 * every number keeps its value and type. Otherwise `extra` is stored as a string, which Airflow also accepts.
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
  // Python reads this literal as an integer, so the digits must stay the same. The exception is `-0`, which Python
  // reads as `0`.
  if (/^-?\d+$/.test(literal)) return written === literal || literal === '-0'
  // Python reads this literal as a float, and floats have the same value in both languages. To remain a float, the
  // number must still have a "." or an exponent after JavaScript serializes it.
  return /[.e]/.test(written)
}
