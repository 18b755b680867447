/**
 * Finds the lines of a settings file that are part of a value. Such a line can look like anything, even `NAME=`, so
 * this module parses the file instead of matching single lines. Pure.
 */
import { isScalar, parseAllDocuments, visit } from 'yaml'
import { lineCounter } from '../../../sources/clean-up/compose-edit.ts'

/** A `start` line has a name and the beginning of a multi-line value. An `inside` line has only part of a value. */
export type ValueLines = ReadonlyMap<number, 'start' | 'inside'>

interface Span {
  readonly start: number
  readonly end: number
  /** Whether the first line has a name before the value. */
  readonly isNamed: boolean
}

/** Classifies the lines that are part of a value, keyed by zero-based line index. */
export function valueLines(path: string, text: string): ValueLines {
  const lineAt = lineCounter(text)
  const lines = new Map<number, 'start' | 'inside'>()
  const spans = /\.ya?ml$/.test(path) ? yamlSpans(text) : matches(text, path.endsWith('.cfg') ? [INDENTED] : SHELL_LIKE)
  for (const { start, end, isNamed } of spans) {
    const [first, last] = [lineAt(start) - 1, lineAt(Math.max(start, end - 1)) - 1]
    if (!isNamed) lines.set(first, 'inside')
    else if (last > first && !lines.has(first)) lines.set(first, 'start')
    for (let line = first + 1; line <= last; line += 1) lines.set(line, 'inside')
  }
  return lines
}

/** Matches an airflow.cfg option that continues on indented lines, even after blank lines and comments. */
const INDENTED = /^[^\s#;[].*(?:(?:\r?\n(?:[#;].*)?)*\r?\n[ \t}].*)+/gm

const SHELL_LIKE = [
  // A quoted value. An unclosed quote extends to the end of the file.
  /^[ \t]*(?:(?:export|ENV|ARG)[ \t]+)?[^\s=:#]+[ \t]*[=:][ \t]*(?:"[^"\\]*(?:\\[^][^"\\]*)*|'[^'\\]*(?:\\[^][^'\\]*)*|`[^`]*)["'`]?/gm,
  // Lines joined by a trailing backslash.
  /^(?:.*\\\r?\n)+.*/gm,
  // A key or certificate without quotes.
  /^.*-----BEGIN [^]*?(?:-----END .*|(?![^]))/gm,
]

function matches(text: string, patterns: readonly RegExp[]): Span[] {
  return patterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(({ index, 0: found }) => ({ start: index, end: index + found.length, isNamed: true }))
}

function yamlSpans(text: string): Span[] {
  const spans: Span[] = []
  for (const document of parseAllDocuments(text, { uniqueKeys: false }))
    visit(document, (key, node, above) => {
      if (key === 'key' || !isScalar(node) || !node.range) return
      const [start, end] = node.range
      if (start === end) return
      const before = text.slice(text.lastIndexOf('\n', start) + 1, start)
      const spansLines = text.slice(start, end).trimEnd().includes('\n')
      // List items start with a variable name only under `environment`.
      const list = above.at(-2)
      const isVariable = list !== undefined && 'key' in list && isScalar(list.key) && list.key.value === 'environment'
      spans.push({ start, end, isNamed: key === 'value' ? before.includes(':') : isVariable || !spansLines })
    })
  return spans
}
