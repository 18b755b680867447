/**
 * The tree that YAML and JSON files are parsed into. Every item records its line numbers, and scalars are kept as
 * written.
 */
import type { Finding } from './found.ts'

export interface Span {
  readonly line: number
  readonly column: number
  readonly lastLine: number
}

export interface YamlItem {
  readonly node: YamlNode
  /** The range from the item's key or list dash to the end of its value. */
  readonly span: Span
}

export interface YamlScalar {
  readonly kind: 'scalar'
  readonly text: string
  /** Whether the scalar is unquoted, in which case it may be a number, a boolean or null. */
  readonly isPlain: boolean
  readonly tag: string | undefined
}

export interface YamlMap {
  readonly kind: 'map'
  readonly entries: ReadonlyMap<string, YamlItem>
  readonly tag: string | undefined
}

export interface YamlList {
  readonly kind: 'list'
  readonly items: readonly YamlItem[]
  readonly tag: string | undefined
}

export type YamlNode = YamlScalar | YamlMap | YamlList

export interface LocatedOptions {
  /** The file name to show in findings. */
  readonly shown: string
  readonly text: string
  readonly findings: Finding[]
}
