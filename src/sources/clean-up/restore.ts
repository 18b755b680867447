/**
 * Undoes a clean-up in one file, or makes the edits that an interrupted clean-up had planned for the file. Pure.
 *
 * A file that has not changed since the clean-up is restored byte for byte. In a file that has changed, each hunk (a
 * block of removed lines) is restored separately. To find a hunk's position, Plenum looks for the lines that replaced
 * it or the lines that surrounded it. The hunk is skipped if neither can be found, or if its variable has been set
 * again.
 */
import { statementsOf } from '../../hub/index.ts'
import { isTree } from '../read/file-kind.ts'
import { linesOf, onOneLine } from './text-edit.ts'
import type { Digests, RecordedFile, RecordedHunk } from './undo-record.ts'

export interface Restored {
  /** The restored content, as a `latin1` string. */
  readonly text: string
  /** The names of the variables that were restored. */
  readonly names: readonly string[]
  readonly left: readonly { readonly names: readonly string[]; readonly text: string }[]
}

export function restored(current: string, file: RecordedFile, digests: Digests): Restored {
  const direct = restoredAsIs(current, file, digests)
  if (direct.left.length === 0) return direct
  // git may have converted the line endings since the clean-up. Retry with the other kind of line ending (LF or CRLF),
  // but keep the file's current line endings in the result.
  const [now, earlier] = current.includes('\r\n') ? ['\r\n', '\n'] : ['\n', '\r\n']
  const ended = (text: string, end: string): string => text.replaceAll(/\r?\n/g, end)
  if (ended(current, now) !== current) return direct
  const converted = restoredAsIs(ended(current, earlier), file, digests)
  return converted.left.length < direct.left.length ? { ...converted, text: ended(converted.text, now) } : direct
}

/** Like `restored`, but appends the lines whose position in a `.env` file is gone, as after `git clean`. */
export function restoredOrAppended(current: string, file: RecordedFile, digests: Digests): Restored {
  const placed = restored(current, file, digests)
  if (placed.left.length === 0 || !file.path.endsWith('.env')) return placed
  const appended = restoredAsIs(current, file, digests, true)
  return appended.left.length === 0 ? appended : placed
}

function restoredAsIs(current: string, file: RecordedFile, digests: Digests, mayAppend = false): Restored {
  const whole = digests.of(current)
  if (whole === file.before) return { text: current, names: [], left: [] }
  const lines = linesOf(current)
  if (whole === file.after) return { text: restoreHunks(lines, file.hunks), names: namesOf(file.hunks), left: [] }
  const found: RecordedHunk[] = []
  const left: Restored['left'][number][] = []
  const setNow = !isTree(file.path) ? namesSetIn(current) : new Set<string>()
  const appended: RecordedHunk[] = []
  let drift = 0
  let from = 0
  for (const hunk of file.hunks) {
    const place = placeOf(hunk, lines, { from, expected: hunk.line + drift }, digests)
    if (place === 'restored') continue
    const again = hunk.names.filter((name) => setNow.has(name) && !isSetBy(hunk.after, name))
    if (place === undefined && mayAppend && isAbsent(hunk, setNow)) appended.push(hunk)
    else if (place === undefined)
      left.push({ names: hunk.names, text: 'the surrounding lines were edited after the clean-up' })
    else if (again.length > 0)
      left.push({
        names: hunk.names,
        text: `${again.length === 1 ? 'the variable' : 'each of the variables'} ${again.map(onOneLine).join(', ')} was set again after the clean-up`,
      })
    else {
      found.push({ ...hunk, line: place })
      drift = place - hunk.line
      from = place + linesOf(hunk.after).length
    }
  }
  const parts = [restoreHunks(lines, found), ...appended.map(({ before }) => before)].filter((part) => part !== '')
  const text = parts.map((part, at) => (part.endsWith('\n') || at === parts.length - 1 ? part : `${part}\n`)).join('')
  return { text, names: namesOf([...found, ...appended]), left }
}

function isAbsent({ before, after }: RecordedHunk, setNow: ReadonlySet<string>): boolean {
  return [...namesSetIn(before), ...namesSetIn(after)].every((name) => !setNow.has(name))
}

/**
 * Applies the edits from an undo record to a file, and returns the cleaned-up content. Returns undefined if the file
 * has changed since the clean-up was planned.
 */
export function cleaned(current: string, file: RecordedFile, digests: Digests): string | undefined {
  if (digests.of(current) !== file.before) return undefined
  const lines = linesOf(current)
  let drift = 0
  const hunks = file.hunks.map((hunk) => {
    const line = hunk.line - drift
    drift += linesOf(hunk.after).length - linesOf(hunk.before).length
    return { ...hunk, line, before: hunk.after, after: hunk.before }
  })
  return restoreHunks(lines, hunks)
}

function restoreHunks(lines: readonly string[], hunks: readonly RecordedHunk[]): string {
  const all = [...lines]
  for (const { line, before, after } of [...hunks].sort((a, b) => b.line - a.line)) {
    const there = all.slice(line, line + linesOf(after).length)
    // A text editor may have added a final newline since the clean-up.
    const ended = after !== '' && there.join('') !== after ? (/\r?\n$/.exec(there.join(''))?.[0] ?? '') : ''
    all.splice(line, there.length, `${before}${ended}`)
  }
  return all.join('')
}

/**
 * Returns the line at which to restore a hunk. Returns `'restored'` if the hunk's lines are already back in the file,
 * and undefined if the hunk's position cannot be found.
 */
function placeOf(
  hunk: RecordedHunk,
  lines: readonly string[],
  { from, expected }: { readonly from: number; readonly expected: number },
  digests: Digests,
): number | 'restored' | undefined {
  const after = linesOf(hunk.after)
  const candidates: number[] = []
  for (let at = from; at <= lines.length - after.length; at += 1)
    if (linesMatchAt(after, lines, at)) candidates.push(at)
  const known = candidates.filter(
    (at) => digests.isAbove(lines, at, hunk.above) && digests.isBelow(lines, at + after.length, hunk.below),
  )
  const [nearest] = known.sort((a, b) => Math.abs(a - expected) - Math.abs(b - expected))
  if (nearest !== undefined) return nearest
  const before = linesOf(hunk.before)
  if (before.length > 0 && lines.some((_, at) => linesMatchAt(before, lines, at))) return 'restored'
  return after.length > 0 && candidates.length === 1 ? candidates[0] : undefined
}

function linesMatchAt(wanted: readonly string[], lines: readonly string[], at: number): boolean {
  return wanted.every((line, index) => {
    const there = lines[at + index]
    const isLast = index === wanted.length - 1 && !line.endsWith('\n')
    return there === line || (isLast && (there === `${line}\n` || there === `${line}\r\n`))
  })
}

function namesOf(hunks: readonly RecordedHunk[]): string[] {
  return [...new Set(hunks.flatMap(({ names }) => names))]
}

function isSetBy(latin1: string, name: string): boolean {
  return namesSetIn(latin1).has(name)
}

function namesSetIn(latin1: string): Set<string> {
  const text = Buffer.from(latin1, 'latin1').toString('utf8')
  return new Set(statementsOf(text).flatMap(({ name, isSet }) => (isSet ? [name] : [])))
}
