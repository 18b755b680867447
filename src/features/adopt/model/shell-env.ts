/** Decides whether a shell may be told to source an env file. Pure. */

const VALUE = String.raw`[\w@%+=:,./-]*|'[^'\\$]*'|"[^"\\$\x60]*"`
const LINE = new RegExp(String.raw`^[ \t]*(?:#.*|(?:export +)?[A-Za-z_]\w*=(?:${VALUE})(?:[ \t]+#.*)?)?[ \t]*$`)

/** Whether a shell would run nothing in it, and get the values that a dotenv library gets. */
export function isShellSafe(text: string): boolean {
  return text.split('\n').every((line) => LINE.test(line))
}
