/**
 * Writes a finding in the form that GitHub Actions reads from the output of a workflow. GitHub then shows it at its
 * line in the change under review. Pure.
 *
 * Invariant: everything is escaped, so that no text can end the line and begin a workflow command of its own.
 */
import type { FilePlace } from './finding.ts'

interface Annotated {
  readonly severity: 'error' | 'warning'
  readonly code: string
  readonly at: FilePlace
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
