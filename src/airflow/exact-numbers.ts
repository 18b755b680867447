/**
 * Finds JSON with numbers that JavaScript would change: `1.0` becomes `1`, and long integers lose digits. Every source
 * of connections uses this rule. Pure.
 *
 * What counts is what Airflow reads back. Python distinguishes `1.0` from `1` and keeps every digit of an integer;
 * floats are the same doubles in both languages. So the text of an `extra` becomes an object only if JavaScript would
 * write each number back as the same value of the same type. Otherwise it is stored as text, which Airflow accepts too.
 */

/**
 * Matches escapes, quotes and numbers. The quotes show where a string begins and ends, because digits inside of strings
 * do not count. An expression for whole strings would need the stack for each of their characters.
 */
const TOKENS = /\\.|"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/gs

/** Whether valid JSON text still means the same to Python after JavaScript has read and written it. */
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
  // Python reads this as an integer, and -0 as 0.
  if (/^-?\d+$/.test(literal)) return written === literal || literal === '-0'
  // Python reads this as a float, with the same value as JavaScript: it must still look like a float.
  return /[.e]/.test(written)
}
