/**
 * Decides between the two readings of a line of a SOPS dotenv file. `sops exec-env` passes everything after `=`, with a
 * newline for `\n`. Others decrypt the file to a `.env`, where quotes, comments and `${NAME}` have a meaning. Pure.
 */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Origin } from '../found.ts'

export interface SopsDifference {
  /** Undefined if the reading as a `.env` file is kept. */
  readonly value: Sensitive<string> | undefined
  readonly finding: Finding
}

/** Undefined if both readings agree. Quotes show that the line is meant for a `.env` file. */
export function sopsDifference(
  name: string,
  inDotenv: Sensitive<string>,
  line: string,
  { where }: Origin,
): SopsDifference | undefined {
  // `sops exec-env` does not set this name from `export NAME=…` or `NAME = …`.
  if (!line.startsWith(`${name}=`)) return undefined
  const text = line.slice(name.length + 1).replaceAll(String.raw`\n`, '\n')
  if (text === inDotenv.reveal()) return undefined
  const warning = { severity: 'warning', code: 'import-sops', where, id: name } as const
  if (/^["']/.test(text)) return { value: undefined, finding: { ...warning, ...QUOTED } }
  return { value: sensitive(text), finding: { ...warning, ...UNQUOTED } }
}

const QUOTED = {
  text: 'imported without its quotes, as a .env file is read; `sops exec-env` keeps them',
  hint: 'if the quotes are part of the value, correct it with `plenum set`',
}
const UNQUOTED = {
  text: 'imported as `sops exec-env` passes it; a decrypted .env file gives another value, because of " #", \\n, ${…} or spaces',
  hint: 'if Airflow gets a decrypted .env file, import that: `sops decrypt FILE | plenum import env-file - --yes`',
}
