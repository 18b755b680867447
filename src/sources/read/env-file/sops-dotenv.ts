/**
 * Chooses between the two ways to parse a line of a SOPS dotenv file. `sops exec-env` passes everything after `=`
 * literally, except that `\n` becomes a newline. If the file is decrypted to a `.env` file instead, quotes, comments
 * and `${NAME}` are interpreted. Pure.
 */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Origin } from '../found.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

export interface SopsDifference {
  /**
   * The value to import, as `sops exec-env` would pass it. If undefined, the value from the `.env` parser is imported
   * instead.
   */
  readonly value: Sensitive<string> | undefined
  readonly finding: Finding
}

/**
 * Compares how `sops exec-env` and a `.env` parser read a line. Returns undefined if they agree. For a quoted value,
 * the `.env` parser's result is preferred.
 */
export function sopsDifference(
  name: string,
  inDotenv: Sensitive<string>,
  line: string,
  { where }: Origin,
): SopsDifference | undefined {
  // `sops exec-env` does not set the variable `NAME` if the line is written as `export NAME=…` or `NAME = …`.
  if (!line.startsWith(`${name}=`)) return undefined
  const text = line.slice(name.length + 1).replaceAll(String.raw`\n`, '\n')
  if (text === inDotenv.reveal()) return undefined
  const warning = { severity: 'warning', code: 'import-sops', where, id: name } as const
  if (/^["']/.test(text)) return { value: undefined, finding: { ...warning, ...quoted() } }
  return { value: sensitive(text), finding: { ...warning, ...unquoted() } }
}

const quoted = () => ({
  text: 'the surrounding quotes were removed, as a .env parser would do; `sops exec-env` would keep them',
  hint: `if the quotes are part of the value, fix the value with ${plenum('set')}`,
})
const unquoted = () => ({
  text: 'the value contains " #", \\n, ${…} or spaces, which `sops exec-env` and .env parsers handle differently; Plenum uses the rules of `sops exec-env`',
  hint: `if Airflow uses a decrypted .env file, import that file instead: \`sops decrypt FILE | ${commandLine('import env-file - --yes')}\``,
})
