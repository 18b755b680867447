/** Decides whether an env file is safe to source in a shell. Pure. */

const VALUE = String.raw`[\w@%+=:,./-]*|'[^'\\$]*'|"[^"\\$\x60]*"`
const LINE = new RegExp(String.raw`^[ \t]*(?:#.*|(?:export +)?[A-Za-z_]\w*=(?:${VALUE})(?:[ \t]+#.*)?)?[ \t]*$`)

/** Checks that sourcing the text would run no commands and give the same values as a dotenv library. */
export function isShellSafe(text: string): boolean {
  return text.split('\n').every((line) => LINE.test(line))
}
