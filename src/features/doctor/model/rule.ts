/**
 * A doctor rule is a pure function. It takes the facts collected about a project and returns the location of each
 * problem. The explanation that users see for each rule is in `src/base/findings`.
 */
import type { FilePosition, FindingCode } from '../../../base/findings/index.ts'
import type { Facts } from './facts.ts'

export type Level = 'error' | 'warning' | 'note'

export interface Hit {
  /**
   * Either a position in a file, or a string for any other location, such as a Vault path. File paths are relative to
   * the project folder and use `/`.
   */
  readonly at: FilePosition | string
  /**
   * The id, setting or service that the finding is about. A baseline identifies a finding by this id, the code and the
   * file.
   */
  readonly id?: string | undefined
  /** Describes this occurrence of the problem. Never contains a secret value. */
  readonly text: string
  /** Overrides the default hint for the rule's code. Set only when there is more specific advice. */
  readonly hint?: string | undefined
  /** Defaults to the rule's level. */
  readonly level?: Level | undefined
}

export interface Rule {
  readonly code: FindingCode
  readonly level: Level
  check(facts: Facts): Iterable<Hit>
}

export interface DoctorFinding {
  /** One of Plenum's finding codes, or another tool's code prefixed with the tool's name, such as `ruff/AIR301`. */
  readonly code: string
  readonly severity: Level
  /** The human-readable location, such as `.env:12:1`. */
  readonly where: string
  readonly at: FilePosition | undefined
  readonly id: string | undefined
  readonly message: string
  readonly hint: string | undefined
}

export function findingOf({ code, level }: { readonly code: string; readonly level: Level }, hit: Hit): DoctorFinding {
  const { id, text, hint, level: severity = level } = hit
  if (typeof hit.at === 'string') return { code, severity, id, message: text, hint, where: hit.at, at: undefined }
  const { file, line, column } = hit.at
  return { code, severity, id, message: text, hint, where: `${file}:${line}:${column}`, at: { file, line, column } }
}
