/**
 * Formats a finding as a GitHub Actions annotation, which GitHub shows on the affected line of the pull request. Pure.
 *
 * Invariant: all values are escaped, so they cannot end the line and inject another workflow command.
 */
import type { FilePosition } from './finding.ts'

interface Annotated {
  readonly severity: 'error' | 'warning'
  readonly code: string
  readonly at: FilePosition
  readonly text: string
}

export function githubAnnotation({ severity, code, at, text }: Annotated): string {
  const properties = { file: at.file, line: at.line, col: at.column, title: `plenum ${code}` }
  const written = Object.entries(properties).map(([name, value]) => `${name}=${escapeProperty(String(value))}`)
  return `::${severity} ${written.join(',')}::${escapeText(text)}`
}

function escapeText(text: string): string {
  return text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A')
}

function escapeProperty(text: string): string {
  return escapeText(text).replaceAll(':', '%3A').replaceAll(',', '%2C')
}
