/**
 * Removes variables from a `.env` file, or replaces them with a comment. Pure.
 *
 * If a variable is assigned several times, all assignments are removed, so that no earlier value takes effect. A
 * variable is kept if another file needs it, or if a remaining line refers to it as `${NAME}`.
 *
 * Invariant: every other variable must have the same value after the edit. Otherwise the file is left unchanged.
 */
import { mentions } from '../../base/text/mentions.ts'
import { type DotenvStatement, parseDotenv, statementsOf } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { movedComment, onOneLine, type TextEdit, type TextMode } from './text-edit.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { splice } from '../../base/text/edit.ts'

/** A variable to remove, and the Vault path where its value is now stored. */
export interface Target {
  readonly name: string
  readonly path: string
}

/** A variable that is not removed, with the reason in `text`. */
export interface Kept {
  readonly name: string
  readonly text: string
}

export interface TextRemovals {
  readonly edits: readonly TextEdit[]
  readonly kept: readonly Kept[]
  /** Notes about the removals, for the user. */
  readonly notes: readonly string[]
  /** The removed values by name, used to search for leftover copies. */
  readonly values: ReadonlyMap<string, Sensitive<string>>
}

/**
 * Returns the edits that remove the variables in `targets` from a `.env` file. Variables in `needed` are kept. `needed`
 * maps a variable's name to another file that uses the variable.
 */
export function editDotenv(
  text: string,
  targets: readonly Target[],
  mode: TextMode,
  needed: ReadonlyMap<string, string> = new Map(),
): TextRemovals {
  const statements = statementsOf(text)
  const paths = new Map(targets.map(({ name, path }) => [name, path]))
  const kept: Kept[] = []
  const keep = (name: string, why: string): void => {
    paths.delete(name)
    kept.push({ name, text: why })
  }
  for (const { name } of targets) {
    const file = needed.get(name)
    if (file !== undefined) keep(name, `${file} still uses this variable`)
  }
  for (let before = -1; before !== kept.length;) {
    before = kept.length
    const mentioned = mentions(
      statements.filter(({ name }) => !paths.has(name)).map(({ valueStart, end }) => text.slice(valueStart, end)),
    )
    for (const name of paths.keys())
      if (mentioned.has(name)) keep(name, 'another line still refers to the variable with ${…}')
  }
  const toRemove = statements.filter(({ name, isSet }) => isSet && paths.has(name))
  const edits = toRemove.map((statement) => editOf(text, statement, paths.get(statement.name) ?? '', mode))
  const values = valuesOf(text)
  if (!isSafe(values, text, edits, paths)) {
    for (const name of paths.keys())
      keep(name, 'removing the variable would change how other lines are parsed (check for a missing quote)')
    return { edits: [], kept, notes: [], values: new Map() }
  }
  const gone = new Map([...values].filter(([name]) => paths.has(name)))
  return { edits, kept, notes: repeated(toRemove), values: gone }
}

function editOf(text: string, statement: DotenvStatement, path: string, mode: TextMode): TextEdit {
  const { name, isExported, start, end } = statement
  const [first = '', ...more] = text.slice(start, end).split(/\r\n|[\r\n]/)
  const indent = /[^\r\n]*$/.exec(text.slice(0, start))?.[0] ?? ''
  const shown = `${indent}${isExported ? 'export ' : ''}${onOneLine(name)}=${first === '' ? '' : '…'}`
  const minus = [shown, ...more.map(() => '…')]
  if (mode === 'comment') {
    const comment = movedComment(name, path)
    return { name, start, end, text: comment, minus, plus: [`${indent}${comment}`] }
  }
  const lineEnd = /^(?:\r\n|[\r\n])?/.exec(text.slice(end, end + 2))?.[0].length ?? 0
  return { name, start: start - indent.length, end: end + lineEnd, text: '', minus, plus: [] }
}

function valuesOf(text: string): Map<string, Sensitive<string>> {
  return new Map([...parseDotenv(text, new Map()).values].map(([name, { value }]) => [name, value]))
}

function isSafe(
  before: ReadonlyMap<string, Sensitive<string>>,
  text: string,
  edits: readonly TextEdit[],
  toRemove: ReadonlyMap<string, string>,
): boolean {
  const after = valuesOf(edited(text, edits))
  const expected = [...before].filter(([name]) => !toRemove.has(name))
  return (
    after.size === expected.length && expected.every(([name, value]) => after.get(name)?.reveal() === value.reveal())
  )
}

export function edited(text: string, edits: readonly TextEdit[]): string {
  const ordered = [...edits].sort((a, b) => b.start - a.start || b.end - a.end)
  return ordered.reduce((rest, { start, end, text: put }) => splice(rest, start, end, put), text)
}

function repeated(statements: readonly DotenvStatement[]): string[] {
  return [...groupBy(statements, ({ name }) => name)].flatMap(([name, { length: count }]) =>
    count === 1
      ? []
      : [`${onOneLine(name)} is set ${count} times: removing every assignment so that no earlier value takes effect`],
  )
}
