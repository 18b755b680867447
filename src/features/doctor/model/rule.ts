/** A rule is a pure function from facts to the places where something is wrong. `src/base/findings` has its general words. */
import type { FilePlace, FindingCode } from '../../../base/findings/index.ts'
import type { Facts } from './facts.ts'

export type Level = 'error' | 'warning' | 'note'

export interface Hit {
  /** The file is relative to the examined folder, with `/`. A text names a place that is no file, such as a Vault. */
  readonly at: FilePlace | string
  /** The id, setting or service that it is about. With the code and the file it identifies a finding in a baseline. */
  readonly id?: string | undefined
  /** What is wrong in this case. It never holds a value. */
  readonly text: string
  /** Only where the case has more to say than the catalogue. */
  readonly hint?: string | undefined
  /** Default: that of the rule. */
  readonly level?: Level | undefined
}

export interface Rule {
  readonly code: FindingCode
  readonly level: Level
  check(facts: Facts): Iterable<Hit>
}

export interface DoctorFinding {
  /** One of the catalogue, or that of another tool behind its name: `ruff/AIR301`. */
  readonly code: string
  readonly severity: Level
  /** For people: `.env:12:1`. */
  readonly where: string
  readonly at: FilePlace | undefined
  readonly id: string | undefined
  readonly text: string
  readonly hint: string | undefined
}

export function findingOf({ code, level }: { readonly code: string; readonly level: Level }, hit: Hit): DoctorFinding {
  const { id, text, hint } = hit
  const said = { code, severity: hit.level ?? level, id, text, hint }
  if (typeof hit.at === 'string') return { ...said, where: hit.at, at: undefined }
  const { file, line, column } = hit.at
  return { ...said, where: `${file}:${line}:${column}`, at: { file, line, column } }
}
