/**
 * Maps the letters of C escape sequences, such as `\n` and `\t`, to control characters. Python, Go and HCL use the same
 * letters.
 */
export const CONTROL_ESCAPES: ReadonlyMap<string, string> = new Map([
  ['a', '\u0007'],
  ['b', '\b'],
  ['f', '\f'],
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
  ['v', '\v'],
])
