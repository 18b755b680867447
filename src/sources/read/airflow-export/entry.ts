/**
 * The entries of an export in one form for all its formats: an id and its value. The value of an `env` line is a text.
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

/** What a file holds, read but not yet understood. */
export interface Entries {
  readonly format: ExportFormat
  /** What a scalar without quotes means in this format. */
  readonly plain: PlainReading
  readonly entries: readonly Entry[]
}

export function entryFinding({ id, origin }: Entry, problem: Problem): Finding {
  return { ...problem, where: origin.where, id }
}

export function lossy(text: string): Note {
  return { kind: 'lossy', text }
}
