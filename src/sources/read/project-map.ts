/**
 * Parses the `--project-map` file, which assigns ids and patterns to projects.
 *
 *   YAML, JSON   trading_*: trading        a table   trading_*,trading
 *                variable:x: research                variable:x,research
 *
 * The format is detected from the file extension, or else from the content. A duplicate id is an error, because it is
 * ambiguous. YAML aliases and merges are rejected. A project name must be a string: null, true or a number usually
 * means that the script that wrote the file was missing a name.
 *
 * Invariant: an error gives the line number but never quotes the line, because the user may have passed the wrong file,
 * such as `.env`.
 */
import { basename } from 'node:path'
import { isMap, isScalar, type Pair } from 'yaml'
import { isProjectName, PROJECT_NAME_FORM } from '../../hub/index.ts'
import type { ProjectRule } from './assign.ts'
import { ImportError } from './found.ts'
import { isTable, type MapRow, mapRows } from './map-table.ts'
import { encodingErrorOf } from './encoding-errors.ts'
import { noBreakSpace } from '../../base/text/index.ts'
import { decodeText, type TextFile } from './text-files.ts'
import { parseText } from '../../hub/document.ts'

type Line = MapRow & ProjectRule

/** Parses a project map file into rules. @throws {ImportError} 'import-project-map', with the line number. */
export function parseProjectMap(file: TextFile): readonly ProjectRule[] {
  const text = decodeText(file)
  const lines = isTable(basename(file.shown), text) ? tableLines(file, text) : yamlLines(file, text)
  const seen = new Map<string, number>()
  for (const { pattern, project, line } of lines) {
    if (pattern === '') throw refused(file, line, 'missing id or pattern')
    if (!isProjectName(project)) throw refused(file, line, 'invalid project name', `use ${PROJECT_NAME_FORM}`)
    const first = seen.get(pattern)
    if (first !== undefined) throw refused(file, line, `duplicate id or pattern (first used on line ${first})`)
    seen.set(pattern, line)
  }
  return lines.map(({ pattern, project }) => ({ pattern, project }))
}

function tableLines(file: TextFile, text: string): Line[] {
  return mapRows(text).map(({ pattern, project, line }) => {
    if (project !== undefined) return { pattern, project, line }
    throw refused(file, line, 'expected an id or pattern and a project, separated by a comma, semicolon or tab')
  })
}

function yamlLines(file: TextFile, text: string): Line[] {
  const wrong = encodingErrorOf(file.shown, text)
  if (wrong !== undefined) throw refused(file, 1, wrong.text, wrong.hint)
  const { document, lines: counter } = parseText(text)
  const lineAt = (offset: number): number => Math.max(counter.linePos(offset).line, 1)
  const [broken] = [...document.errors, ...document.warnings]
  const star = text.split('\n').findIndex((line) => /^\s*\*/.test(line))
  if (star !== -1) throw refused(file, star + 1, 'YAML treats a leading "*" as an alias', 'put the pattern in quotes')
  const odd = broken === undefined ? undefined : noBreakSpace(text)
  if (odd !== undefined) throw refused(file, lineAt(odd), 'found a no-break space instead of a normal space')
  if (broken !== undefined) throw refused(file, lineAt(broken.pos[0]), 'invalid YAML syntax')
  if (document.contents === null) return []
  if (!isMap(document.contents)) throw refused(file, 1, 'expected a mapping of ids or patterns to projects')
  return (document.contents.items as Pair[]).map(({ key, value }) => {
    const start = (node: unknown): number => (isScalar(node) ? (node.range?.[0] ?? 0) : 0)
    const pattern = plainText(key)
    const project = isScalar(value) ? value.value : undefined
    if (pattern === undefined) throw refused(file, lineAt(start(key)), 'an id or pattern must be a plain string')
    if (project === undefined || project === null)
      throw refused(file, lineAt(start(key)), 'expected one project name for this id or pattern')
    if (typeof project !== 'string')
      throw refused(file, lineAt(start(key)), 'the project name must be a string', 'put the project name in quotes')
    return { pattern, project, line: lineAt(start(key)) }
  })
}

/** Returns a scalar's text as written, so that `007` stays `007`. */
function plainText(node: unknown): string | undefined {
  if (!isScalar(node)) return undefined
  if (typeof node.value === 'string') return node.value
  return node.source === undefined || node.source === '' ? undefined : node.source
}

function refused(file: TextFile, line: number, what: string, hint?: string): ImportError {
  return new ImportError('import-project-map', `${file.shown}:${line}: ${what}`, { hint })
}
