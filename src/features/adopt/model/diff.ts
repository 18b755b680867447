/**
 * Compares two versions of a file. Produces the hunks that `--undo` needs, and a redacted diff for display. Pure.
 *
 * Invariant: text is hidden by default, so redaction does not depend on recognising secrets. In settings files, the
 * diff shows all names but only the values that Plenum wrote. In Python files, it hides numbers, comments and the
 * contents of strings. IDs, keys and variable names from Plenum's edits stay visible. Unchanged lines and multi-line
 * values are never shown.
 */
import { diffArrays } from 'diff'
import { redactedDiff } from '../../../sources/clean-up/diff.ts'
import { type Hunk, linesOf, onOneLine } from '../../../sources/clean-up/text-edit.ts'
import type { Node, ParsePython } from '../../../sources/dags/parser.ts'
import { formatOf } from './settings.ts'
import { valueLines } from './value-lines.ts'
import { GENERATED } from '../../../sources/read/helm/releases/declaration.ts'

export function hunksBetween(before: string, after: string): Hunk[] {
  const hunks: Hunk[] = []
  let [lineBefore, lineAfter, isOpen] = [0, 0, false]
  for (const { added, removed, value } of diffArrays(linesOf(before), linesOf(after))) {
    if (added || removed) {
      const names = [`line ${lineBefore + 1}`]
      const hunk = (isOpen ? hunks.pop() : undefined) ?? { names, lineBefore, lineAfter, before: '', after: '' }
      const side = added ? 'after' : 'before'
      hunks.push({ ...hunk, [side]: hunk[side] + value.join('') })
    }
    isOpen = added || removed
    if (!added) lineBefore += value.length
    if (!removed) lineAfter += value.length
  }
  return hunks
}

/**
 * Returns the redacted diff. `names` lists the IDs, keys and variables that are safe to show inside Python strings.
 * `ownText` is the text that Plenum generated. If it is given, an added line shows its value only if the line comes
 * from `ownText`.
 */
export function shownDiff(
  path: string,
  before: string,
  after: string,
  names: readonly string[],
  parse: ParsePython,
  ownText?: string,
): string {
  const hidden = (code: string): string[] => linesOf(parse(code, (root) => hiddenPython(code, root, names)))
  const hunks = hunksBetween(before, after)
  const lines = linesOf(before)
  const [old, now] = path.endsWith('.py')
    ? [hidden(before), hidden(after)]
    : [
        withoutValueLines(path, before, lines.map(nameAlone)),
        GENERATED.test(path)
          ? linesOf(after).map(abridgedLine)
          : ownText === undefined
            ? withoutValueLines(path, after, hiddenSettings(path, after, hunks))
            : ownLinesOnly(path, after, ownText),
      ]
  const part = (all: readonly string[], from: number, text: string): string[] =>
    all.slice(from, from + linesOf(text).length).map((line) => onOneLine(line.trimEnd().replaceAll('\t', '    ')))
  const edits = hunks.map((hunk) => {
    const start = lines.slice(0, hunk.lineBefore).join('').length
    const [minus, plus] = [part(old, hunk.lineBefore, hunk.before), part(now, hunk.lineAfter, hunk.after)]
    return { name: '', start, end: start, text: hunk.after, minus, plus }
  })
  return redactedDiff(onOneLine(path), before, edits)
}

/**
 * Redacts every line that Plenum did not generate. Even an added line can contain a secret, because it may have been
 * copied from one of the release's other values files.
 */
function ownLinesOnly(path: string, text: string, ownText: string): string[] {
  const own = new Set(linesOf(ownText).map((line) => line.trim()))
  const lines = linesOf(text)
  return withoutValueLines(path, text, lines.map(nameAlone)).map((hidden, index) => {
    const line = lines[index] ?? ''
    return own.has(line.trim()) || /^\s*AIRFLOW__\w+: false\s*$/.test(line) ? abridgedLine(line) : hidden
  })
}

/** Plenum's package is one very long line. */
function abridgedLine(line: string): string {
  return line.replace(/(?<=^ *plenum\.zip: ).*/, '…')
}

/** Redacts the lines of multi-line values. `shown` has one item for each line of `text`. */
function withoutValueLines(path: string, text: string, shown: readonly string[]): string[] {
  const inValue = valueLines(path, text)
  return shown.map((line, index) => {
    const place = inValue.get(index)
    return place === undefined ? line : place === 'start' ? nameAlone(line) : indentAlone(line)
  })
}

function indentAlone(line: string): string {
  return line.replace(/\S.*/s, '…')
}

/**
 * Matches a setting's name. The pattern is strict, so that a line of a base64-encoded key is not mistaken for a name
 * and displayed.
 */
const NAME = /^\s*(?:- |export )?["']?(?:[A-Z]*_[A-Z\d_]+["']?\s*[=:] ?|[a-z_-]+["']?(?::(?: |$)| = ))/

function nameAlone(line: string): string {
  const text = line.trimEnd()
  const name = NAME.exec(text)?.[0] ?? /^\s*(?:- )?/.exec(text)?.[0] ?? ''
  return name === text || /^[\s{}[\],]*$/.test(text) ? text : `${name}…`
}

/**
 * Redacts added lines that may contain the user's values. A line may do so if it was moved, escapes a `$`, or repeats
 * list items from a removed line. All other added lines are shown, because Plenum generated them.
 */
function hiddenSettings(path: string, after: string, hunks: readonly Hunk[]): string[] {
  const removed = hunks.flatMap(({ before }) => linesOf(before)).map((line) => line.trim())
  // An added line may repeat a secret from a removed line. Words removed in the same hunk are hidden below. Long words
  // are hidden no matter which hunk removed them.
  const longWords = new Set(removed.flatMap((line) => line.match(WORD) ?? []).filter((word) => word.length >= 8))
  const oldLines = new Set(removed)
  return linesOf(after).map((line, index) => {
    if (/^\s*# \S+ is in Vault: \S+ \(moved by Plenum\)\s*$/.test(line)) return line
    if (formatOf(path) === 'env' || /backend_kwargs\b[^.,]|\$\$/i.test(line) || oldLines.has(line.trim()))
      return nameAlone(line)
    const text = line.replace(/(?<=\S)\s+#.*/, '')
    const isList = /[,{}[\]]/.test(text.replaceAll(/\$\{\w+(?::\?[a-z ]*)?\}/g, ''))
    if (!isList) return text
    const own = new Set(hunks.findLast(({ lineAfter }) => lineAfter <= index)?.before.match(WORD))
    return text.replaceAll(WORD, (word) =>
      !/^[-$]$/.test(word) && (own.has(word) || longWords.has(word)) ? '…' : word,
    )
  })
}

const WORD = /[^\s"'`,:=(){}[\]\\]+/g

/**
 * Redacts strings, comments and numbers in Python code. Uses the syntax tree, because an f-string can contain nested
 * strings with the same quotes.
 */
function hiddenPython(code: string, root: Node, names: readonly string[]): string {
  const known = new Set(names)
  const isKnown = (word: string): boolean =>
    known.has(word) || /^(?:(?:var\.(?:value|json)|conn)\.[\w.]+|[a-z_]*conn_id)$/.test(word)
  const knownWords = (text: string): string => text.replaceAll(WORD, (word) => (isKnown(word) ? word : '…'))
  // In a multi-line string, Plenum edits only Jinja templates. Hide all other lines completely.
  const hiddenLine = (line: string): string => (line.includes('{{') ? knownWords(line) : indentAlone(line))
  const hidden = (text: string): string =>
    text.includes('\n') ? text.split('\n').map(hiddenLine).join('\n') : knownWords(text)
  let [shown, from] = ['', 0]
  for (const { type, text, startIndex, endIndex } of root.descendantsOfType([
    'string_content',
    'comment',
    'integer',
    'float',
  ])) {
    shown += code.slice(from, startIndex)
    shown += type === 'comment' ? '# …' : hidden(text)
    from = endIndex
  }
  return shown + code.slice(from)
}
