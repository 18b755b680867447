/**
 * The format-independent representation of an export's entries: an id and a value. In the `env` format, every value is
 * a string.
 */
import type { PlainReading } from '../json-text.ts'
import type { YamlNode } from '../located-tree.ts'
import type { Finding, Note, Origin, Problem } from '../found.ts'

export type ExportFormat = 'json' | 'yaml' | 'env'

export interface Entry {
  readonly id: string
  readonly node: YamlNode
  readonly origin: Origin
}

/** The entries of a file, parsed but not yet interpreted as connections or variables. */
export interface Entries {
  readonly format: ExportFormat
  /** Interprets an unquoted scalar according to the file's format. */
  readonly plain: PlainReading
  readonly entries: readonly Entry[]
}

export function entryFinding({ id, origin }: Entry, problem: Problem): Finding {
  return { ...problem, where: origin.where, id }
}

export function lossy(text: string): Note {
  return { kind: 'lossy', text }
}
