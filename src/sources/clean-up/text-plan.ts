/**
 * Plans which lines a clean-up removes from `.env` files, compose files and Helm values. Pure.
 *
 * Compose files are edited before `.env` files, because a `.env` file must keep the variables that the edited compose
 * files still use. The importers then parse the edited files. Removing a value can activate a value that it used to
 * override, for example in a base file or a merged YAML mapping. That value is then removed too. If the edits would
 * change anything else, no file is edited.
 */
import type { FoundEntry, Part, Reading } from '../read/found.ts'
import { decodeLossy, decodeText, type TextFile } from '../read/text-files.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { editCompose, lineCounter, type PlacedTarget } from './compose-edit.ts'
import { redactedDiff } from './diff.ts'
import { passthroughNames } from './compose-names.ts'
import { statementsOf } from '../../hub/index.ts'
import { isTree } from '../read/file-kind.ts'
import { mentions } from '../../base/text/mentions.ts'
import { editDotenv, type TextRemovals } from './dotenv-edit.ts'
import {
  type ManualStep,
  type FileEdit,
  type FinishTexts,
  type ImportedValues,
  type SkippedLocation,
  skippedLocation,
  type VerifiedLocation,
} from './finish-plan.ts'
import { type Editor, editorOf } from './places.ts'
import { withoutComments } from './reading-code.ts'
import { type Hunk, hunksOf, linesOf, onOneLine, withHunks } from './text-edit.ts'
import { editValues } from './values-edit.ts'

export interface TextPlan {
  readonly files: readonly FileEdit[]
  readonly left: readonly SkippedLocation[]
  /** Other locations in the edited files that still contain a removed value. */
  readonly copies: readonly ManualStep[]
}

const NOTHING: TextPlan = { files: [], left: [], copies: [] }

export function planTexts(
  places: readonly VerifiedLocation[],
  imported: ImportedValues,
  texts: FinishTexts | undefined,
): TextPlan {
  const editable = places.filter(({ origin }) => editorOf(origin) !== undefined)
  if (texts === undefined || editable.length === 0) return NOTHING
  const now = texts.reread(texts.files)
  const left: SkippedLocation[] = []
  const goals = editable.flatMap((place) => goalsOf(place, imported, now, left))
  const planned = planUntilStable(goals, imported, now, texts)
  if (planned === undefined) {
    const rest = goals.map(({ place }) =>
      skippedLocation(
        place,
        'kept',
        'removing the value would change the meaning of other content in the source files',
      ),
    )
    return { ...NOTHING, left: [...left, ...rest] }
  }
  const kept = [...planned].flatMap(([file, { result }]) => keptPlaces(file.path, result, goals))
  const setters = settersOf(planned, texts)
  for (const name of texts.leaving ?? []) setters.delete(name)
  const files = [...planned]
    .filter(([, { hunks }]) => hunks.length > 0)
    .map(([file, one]) => fileEdit(file, one, setters))
    .sort((a, b) => (a.path < b.path ? -1 : 1))
  return { files, left: [...left, ...kept], copies: copiesOf(planned, texts) }
}

/** A location to clean up, with its current line numbers. */
interface Goal extends PlacedTarget {
  readonly identity: string
  readonly file: string
  readonly editor: Editor
  readonly parts: readonly Part[]
  readonly place: VerifiedLocation
}

function goalsOf(
  place: VerifiedLocation,
  imported: ImportedValues,
  now: readonly Reading[],
  left: SkippedLocation[],
): Goal[] {
  const there = foundIn(now).filter((one) => isSamePlace(one, place))
  const value = imported.at(place.origin)
  const same = there.filter((one) => imported.of(one) === value)
  if (there.length === 0) left.push(skippedLocation(place, 'gone', 'the value is no longer in the file'))
  else if (same.length === 0)
    left.push(skippedLocation(place, 'changed', 'the value changed after it was imported: import it again'))
  return same.flatMap((one) => goalAt(one, place, imported))
}

function goalAt(found: FoundEntry, place: VerifiedLocation, imported: ImportedValues): Goal[] {
  const { origin } = found
  const editor = editorOf(origin)
  if (origin.place.kind !== 'lines' || editor === undefined) return []
  const { file, line, lastLine, name, parts = [] } = origin.place
  return [{ file, editor, name, line, lastLine, parts, path: place.path, place, identity: identityOf(found, imported) }]
}

function isSamePlace({ origin }: FoundEntry, place: VerifiedLocation): boolean {
  const [a, b] = [origin.place, place.origin.place]
  return a.kind === 'lines' && b.kind === 'lines' && a.file === b.file && a.name === b.name
}

interface Planned {
  readonly result: TextRemovals
  readonly hunks: readonly Hunk[]
  readonly after: TextFile
}

type PlannedFiles = ReadonlyMap<TextFile, Planned>

/**
 * The maximum number of editing rounds. Removing a value can activate a value that it used to override, which takes
 * another round to remove. Real projects need far fewer rounds.
 */
const MAX_ROUNDS = 8

/**
 * Plans the edits in rounds. If a removal activates a value that used to be overridden, the next round removes that
 * value too. Returns undefined if the edits would change the meaning of anything else.
 */
function planUntilStable(
  goals: readonly Goal[],
  imported: ImportedValues,
  now: readonly Reading[],
  texts: FinishTexts,
): PlannedFiles | undefined {
  const identity = (found: FoundEntry): string => identityOf(found, imported)
  let all = goals
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const planned = editFiles(all, texts)
    const files = new Map(texts.files)
    for (const [{ path }, { after }] of planned) files.set(path, after)
    const again = texts.reread(files)
    const staying = foundIn(now).filter((found) => !isTargeted(found, all, identity(found)))
    const known = new Set([...staying.map(identity), ...keptGoals(planned, all).map((goal) => goal.identity)])
    const surfaced = foundIn(again).filter((found) => !known.has(identity(found)))
    const more = surfaced.flatMap((found) => goalUnder(found, all, planned, imported))
    if (more.length < surfaced.length) return undefined
    if (more.length > 0) {
      all = [...all, ...more]
      continue
    }
    const remaining = new Set(foundIn(again).map(identity))
    const lost = staying.filter((found) => !remaining.has(identity(found)))
    return lost.length === 0 && errorsIn(again) <= errorsIn(now) ? planned : undefined
  }
  return undefined
}

function foundIn(readings: readonly Reading[]): readonly FoundEntry[] {
  return readings.flatMap(({ found }) => found)
}

function errorsIn(readings: readonly Reading[]): number {
  return readings.flatMap(({ findings }) => findings).filter(({ severity }) => severity === 'error').length
}

function identityOf(found: FoundEntry, imported: ImportedValues): string {
  return `${found.kind}:${found.id}:${imported.of(found)}`
}

function isTargeted({ origin: { place } }: FoundEntry, goals: readonly Goal[], identity: string): boolean {
  if (place.kind !== 'lines') return false
  return goals.some((goal) => goal.file === place.file && goal.name === place.name && goal.identity === identity)
}

/**
 * Removing a definition can reveal another one that it used to override. Returns a `Goal` for removing the revealed
 * definition, `found`. The line numbers in the result refer to the unedited file.
 */
function goalUnder(found: FoundEntry, goals: readonly Goal[], planned: PlannedFiles, imported: ImportedValues): Goal[] {
  const { place } = found.origin
  const above = place.kind === 'lines' ? goals.find(({ name }) => name === place.name) : undefined
  // Skip Helm values files. There, the clean-up removes all definitions of a variable at once, so no overridden
  // definition is left to take effect.
  if (place.kind !== 'lines' || above === undefined || above.editor === 'values') return []
  const hunks = [...planned].find(([file]) => file.path === place.file)?.[1].hunks ?? []
  const drift = hunks.reduce(
    (sum, hunk) => (hunk.lineAfter < place.line ? sum + linesOf(hunk.before).length - linesOf(hunk.after).length : sum),
    0,
  )
  return goalAt(found, above.place, imported).map((goal) => ({
    ...goal,
    line: goal.line + drift,
    lastLine: goal.lastLine + drift,
  }))
}

function editFiles(goals: readonly Goal[], { files, mode, readers = [] }: FinishTexts): PlannedFiles {
  const planned = new Map<TextFile, Planned>()
  const inFile = (path: string, editor: Goal['editor']): Goal[] =>
    goals.filter((goal) => goal.file === path && goal.editor === editor)
  const plan = (file: TextFile, result: TextRemovals): void => {
    const hunks = hunksOf(file, result.edits)
    planned.set(file, { result, hunks, after: { ...file, bytes: withHunks(file.bytes, hunks) } })
  }
  for (const file of files.values()) {
    const targets = inFile(file.path, 'compose')
    if (targets.length === 0) continue
    plan(file, editCompose(decodeText(file), distinct(targets), mode, !/\.json$/i.test(file.path)))
  }
  const inValues = goals.filter(({ editor }) => editor === 'values')
  if (inValues.length > 0) {
    const all = [...files.values(), ...readers.filter(({ path }) => !files.has(path))]
    const trees = all.filter(({ path }) => isTree(path))
    for (const [file, result] of editValues(trees, inValues, mode)) plan(file, result)
  }
  // A compose file may use variables from a `.env` even if the compose file itself is not edited.
  const composed = [...files.values()].flatMap((file) => {
    const others = inFile(file.path, 'dotenv').length > 0 ? [] : [file]
    return planned.get(file)?.after ?? others
  })
  const others = [...readers.filter((one) => !files.has(one.path)), ...composed]
  const needed = new Map(
    others.flatMap((file) =>
      [...mentions([withoutComments(file.path, decodeLossy(file))]), ...takenBy(file)].map((name) => [
        name,
        file.shown,
      ]),
    ),
  )
  for (const file of files.values()) {
    const targets = inFile(file.path, 'dotenv')
    if (targets.length > 0) plan(file, editDotenv(decodeText(file), distinct(targets), mode, needed))
  }
  return planned
}

function takenBy(file: TextFile): readonly string[] {
  return isTree(file.path) ? passthroughNames(decodeLossy(file)) : []
}

/**
 * Removes duplicates from the list of definitions to remove. Duplicates arise when several services share a definition
 * through a YAML anchor. A variable in a `.env` file is also listed only once, because all of its assignments are
 * removed together.
 */
function distinct(goals: readonly Goal[]): Goal[] {
  return [
    ...new Map(
      goals.map((goal) => [goal.editor === 'dotenv' ? goal.name : `${goal.line} ${goal.name}`, goal]),
    ).values(),
  ]
}

function keptGoals(planned: PlannedFiles, goals: readonly Goal[]): Goal[] {
  return [...planned].flatMap(([{ path }, { result }]) =>
    goals.filter((goal) => goal.file === path && result.kept.some(({ name }) => name === goal.name)),
  )
}

function keptPlaces(file: string, { kept }: TextRemovals, goals: readonly Goal[]): SkippedLocation[] {
  return kept.flatMap(({ name, text }) => {
    const goal = goals.find((one) => one.file === file && one.name === name)
    return goal === undefined ? [] : [skippedLocation(goal.place, 'kept', text)]
  })
}

function fileEdit(file: TextFile, { result, hunks, after }: Planned, setters: ReadonlyMap<string, TextFile>): FileEdit {
  const { edits, notes, values } = result
  return {
    path: file.path,
    shown: file.shown,
    before: sensitive(file.bytes),
    after: sensitive(after.bytes),
    hunks: sensitive(hunks),
    names: [...new Set(edits.map(({ name }) => name))],
    diff: redactedDiff(file.shown, decodeText(file), edits),
    notes: isTree(file.path) ? [...notes, ...sourcesLeft(values, setters)] : notes,
  }
}

/** Returns the variables that remain in `.env` files after the clean-up, as a map from variable name to file. */
function settersOf(planned: PlannedFiles, { files, readers = [] }: FinishTexts): Map<string, TextFile> {
  const others = readers.filter(({ path }) => !files.has(path))
  const now = [...files.values(), ...others].map((file) => planned.get(file)?.after ?? file)
  return new Map(
    now
      .filter((file) => !isTree(file.path))
      .flatMap((file) =>
        statementsOf(decodeLossy(file)).flatMap(({ name, isSet }): [string, TextFile][] =>
          isSet ? [[name, file]] : [],
        ),
      ),
  )
}

/**
 * Returns notes about secrets that remain under another name. For example, removing `A=${B}` leaves the secret in place
 * if a `.env` file still sets `B`.
 */
function sourcesLeft(values: ReadonlyMap<string, Sensitive<string>>, setters: ReadonlyMap<string, TextFile>): string[] {
  return [...values].flatMap(([name, value]) => {
    const taken = [...mentions([value.reveal().replaceAll('$$', '')])]
    return taken.flatMap((variable) => {
      const file = setters.get(variable)
      return file === undefined
        ? []
        : [`the value of ${onOneLine(name)} came from the variable ${variable}, which is still set in ${file.shown}`]
    })
  })
}

/**
 * Plenum searches for leftover copies of a removed value only if the value has at least this length. Shorter values
 * would cause too many false matches.
 */
const MIN_COPY_LENGTH = 8

/**
 * Finds leftover copies of the removed values, such as an old password in a comment or another variable with the same
 * value.
 */
function copiesOf(planned: PlannedFiles, { leaving = [] }: FinishTexts): ManualStep[] {
  const values = [...planned.values()]
    .flatMap(({ result }) => [...result.values])
    .filter(([, value]) => ![...mentions([value.reveal()])].some((name) => leaving.includes(name)))
  return [...planned.values()].flatMap(({ after }) => {
    const text = decodeText(after)
    const lineOf = lineCounter(text)
    return values.flatMap(([name, value]): ManualStep[] => {
      const at = positionOf(text, value)
      if (at === undefined) return []
      const where = [`${after.shown}:${lineOf(at)}`]
      return [
        {
          where,
          ids: [name],
          text: `this line contains a copy of the value of ${onOneLine(name)}: remove the copy once nothing uses it`,
        },
      ]
    })
  })
}

function positionOf(text: string, value: Sensitive<string>): number | undefined {
  const clear = value.reveal()
  const at = clear.length < MIN_COPY_LENGTH ? -1 : text.indexOf(clear)
  return at === -1 ? undefined : at
}
