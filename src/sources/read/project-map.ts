/**
 * Reads the map file of `--project-map`, which says which id or pattern goes to which project.
 *
 *   YAML, JSON   trading_*: trading        a table   trading_*,trading
 *                variable:x: research                variable:x,research
 *
 * The ending of the file's name decides between the two forms, or else its content. An id that stands twice is an
 * error, because nobody can tell which line is meant. Only plain names are accepted: aliases and merges are refused,
 * and so are null, true and numbers in the place of a project, which scripts write when they have no name.
 *
 * Invariant: an error names the line and never quotes it. Somebody may have named the wrong file, such as `.env`.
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

/** @throws {ImportError} 'import-project-map', with the line. */
export function parseProjectMap(file: TextFile): readonly ProjectRule[] {
  const { text, badLines } = decodeText(file)
  const [bad] = badLines
  if (bad !== undefined) throw refused(file, bad, 'this line is not UTF-8')
  const lines = isTable(basename(file.shown), text) ? tableLines(file, text) : yamlLines(file, text)
  const seen = new Map<string, number>()
  for (const { pattern, project, line } of lines) {
    if (pattern === '') throw refused(file, line, 'an id or a pattern is missing')
    if (!isProjectName(project)) throw refused(file, line, 'this cannot be the name of a project', PROJECT_NAME_FORM)
    const first = seen.get(pattern)
    if (first !== undefined) throw refused(file, line, `this id or pattern is also in line ${first}`)
    seen.set(pattern, line)
  }
  return lines.map(({ pattern, project }) => ({ pattern, project }))
}

function tableLines(file: TextFile, text: string): Line[] {
  return mapRows(text).map(({ pattern, project, line }) => {
    if (project !== undefined) return { pattern, project, line }
    throw refused(file, line, 'a line has an id or pattern, a comma, semicolon or tab, and a project')
  })
}

function yamlLines(file: TextFile, text: string): Line[] {
  const wrong = encodingErrorOf(file.shown, text)
  if (wrong !== undefined) throw refused(file, 1, wrong.text, wrong.hint)
  const { document, lines: counter } = parseText(text)
  const lineAt = (offset: number): number => Math.max(counter.linePos(offset).line, 1)
  const [broken] = [...document.errors, ...document.warnings]
  const star = text.split('\n').findIndex((line) => /^\s*\*/.test(line))
  if (star !== -1) throw refused(file, star + 1, 'to YAML a "*" in front is no text', 'put the pattern in quotes')
  const odd = broken === undefined ? undefined : noBreakSpace(text)
  if (odd !== undefined) throw refused(file, lineAt(odd), 'this is a no-break space instead of a normal one')
  if (broken !== undefined) throw refused(file, lineAt(broken.pos[0]), 'this is not YAML that can be read')
  if (document.contents === null) return []
  if (!isMap(document.contents)) throw refused(file, 1, 'expected a mapping of ids or patterns to projects')
  return (document.contents.items as Pair[]).map(({ key, value }) => {
    const start = (node: unknown): number => (isScalar(node) ? (node.range?.[0] ?? 0) : 0)
    const pattern = plainText(key)
    const project = isScalar(value) ? value.value : undefined
    if (pattern === undefined) throw refused(file, lineAt(start(key)), 'an id or a pattern is a plain text')
    if (project === undefined || project === null)
      throw refused(file, lineAt(start(key)), 'this id or pattern needs the name of one project')
    if (typeof project !== 'string')
      throw refused(file, lineAt(start(key)), 'the project here is not text', 'put it in quotes')
    return { pattern, project, line: lineAt(start(key)) }
  })
}

/** A scalar as it is written: `007` stays `007`. */
function plainText(node: unknown): string | undefined {
  if (!isScalar(node)) return undefined
  if (typeof node.value === 'string') return node.value
  return node.source === undefined || node.source === '' ? undefined : node.source
}

function refused(file: TextFile, line: number, what: string, hint?: string): ImportError {
  return new ImportError('import-project-map', `${file.shown}:${line}: ${what}`, { hint })
}
