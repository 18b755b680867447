/**
 * `plenum import env-file`: `.env` files as python-dotenv reads them (`hub/dotenv.ts`), each name as Airflow or the
 * project's own code would get it. Nothing is executed.
 *
 * Invariant: each name of a file gives one object, the last of several. Every line that is no assignment, or not UTF-8,
 * is a finding with its number, and a value that has such a line is not imported.
 *
 * Where Docker Compose, a shell or Node would read another value, a note says so: a hub is often started with one of
 * them and developed with another.
 */
import { type Dotenv, type DotenvValue, type EnvSource, parseDotenv } from '../../../hub/index.ts'
import { environmentObject } from '../environment-object.ts'
import type { Finding, FoundEntry, Note, Origin, Reading } from '../found.ts'
import { isRestOfValue, REST_OF_VALUE } from '../rest-of-value.ts'
import { decodeText, type FileContent, placeOfLines, readEach, type TextFile } from '../text-files.ts'
import { emptyVariableFinding, mergeTraces, NO_TRACE, type Trace, withTrace } from '../variable-trace.ts'
import { dialectNotes } from './dialects.ts'
import { sopsDifference } from './sops-dotenv.ts'

export interface EnvFileOptions {
  /** The process environment, where `${NAME}` is looked up. */
  readonly env: EnvSource
}

export function readEnvFiles(files: readonly TextFile[], { env }: EnvFileOptions): Reading {
  return readEach('env-file', files, (file) => readFile(file, env))
}

function readFile(file: TextFile, env: EnvSource): FileContent {
  const { text, badLines } = decodeText(file)
  const parsed = parseDotenv(text, env)
  const lines = text.split(/\r\n|[\r\n]/)
  const broken = new Set([...parsed.problems.map(({ line }) => line), ...parsed.bare])
  const found: FoundEntry[] = []
  const findings = [...badLines.map((line) => badLine(file, line, undefined, NOT_UTF8)), ...problems(file, parsed)]
  const traces = tracesOf(parsed)
  let settings = 0
  for (const [name, value] of parsed.values) {
    // The metadata that SOPS appends to a file.
    if (name.startsWith('sops_') && parsed.values.has('sops_mac')) continue
    const { line, lastLine } = value
    if (badLines.some((bad) => bad >= line && bad <= lastLine)) {
      findings.push(badLine(file, line, name, 'its value has a line that is not UTF-8; it is not imported'))
      continue
    }
    if (name.includes('\0')) {
      findings.push({
        ...badLine(file, line, undefined, UTF16_LINE),
        hint: 'write it again, and save the file as UTF-8',
      })
      continue
    }
    if (isRestOfValue(name, value.value.reveal(), { isBroken: broken.has(line - 1), text: lines[line - 2] })) {
      findings.push(badLine(file, line, undefined, REST_OF_VALUE))
      continue
    }
    const origin = originOf(file, name, value)
    const sops =
      file.isSopsDotenv === true ? sopsDifference(name, value.value, lines[line - 1] ?? '', origin) : undefined
    if (sops !== undefined) findings.push(sops.finding)
    const trace = (sops?.value === undefined ? traces.get(name) : undefined) ?? NO_TRACE
    const empty = emptyVariableFinding(name, sops?.value ?? value.value, trace, origin.where)
    if (empty !== undefined) {
      findings.push(empty)
      continue
    }
    const notes = sops?.value !== undefined ? [] : notesOf(file, value, lines.slice(line - 1, lastLine).join('\n'))
    const object = environmentObject(name, sops?.value ?? value.value, origin, notes)
    if (object.kind === 'found') found.push(withTrace(object.found, trace))
    else if (object.kind === 'setting') settings += 1
    if (object.kind !== 'found' && object.finding !== undefined) findings.push(object.finding)
  }
  return { found, findings, facts: factsOf(file, settings, text.includes('\r\n')) }
}

function tracesOf({ values }: Dotenv): ReadonlyMap<string, Trace> {
  const traces = new Map<string, Trace>()
  for (const [name, { references }] of [...values].toSorted(([, a], [, b]) => a.line - b.line)) {
    const parts = references.flatMap(({ name: used, from, isEmpty }): Trace[] => [
      // A variable that is set nowhere is not named: it may be a piece of a password.
      { fromShell: from === 'environment' || from === 'default' ? [used] : [], hasEmpty: isEmpty },
      (from === 'file' ? traces.get(used) : undefined) ?? NO_TRACE,
    ])
    traces.set(name, mergeTraces(parts))
  }
  return traces
}

const UTF16_LINE = 'this line looks like UTF-16, which >> of Windows PowerShell appends, and is skipped'
const NOT_UTF8 = 'this line is not UTF-8 and is skipped'

function problems(file: TextFile, { problems: all, bare }: Dotenv): Finding[] {
  const without = 'this line has no equals sign and sets nothing'
  return [
    ...all.map(({ line, text }) => badLine(file, line, undefined, text)),
    ...bare.map((line): Finding => ({ ...badLine(file, line, undefined, without), severity: 'warning' })),
  ]
}

function originOf(file: TextFile, name: string, { line, lastLine }: DotenvValue): Origin {
  const place = placeOfLines(file, { line, lastLine, name })
  return { source: 'env-file', where: `${file.shown}:${line}`, place }
}

function notesOf({ shown }: TextFile, { earlier, references }: DotenvValue, written: string): Note[] {
  const notes: Note[] = []
  if (earlier.length > 0) {
    notes.push({ kind: 'dialect', text: `${shown} also sets it in line ${earlier.join(', ')}; the last one wins` })
  }
  const taken = references.filter(({ from }) => from === 'environment').map(({ name }) => name)
  if (taken.length > 0) {
    const names = [...new Set(taken)].join(', ')
    notes.push({ kind: 'dialect', text: `it holds what the environment of this command has for ${names}` })
  }
  // What is set nowhere is not named: it may be a piece of the value.
  if (references.some(({ from }) => from === 'nowhere')) notes.push({ kind: 'dialect', text: NOWHERE })
  return [...notes, ...dialectNotes(written)]
}

const NOWHERE =
  'a ${…} in it is read as a variable that is set nowhere, and became nothing; in single quotes it is kept as it is written'

function factsOf({ shown }: TextFile, settings: number, isCrlf: boolean): string[] {
  return [
    ...(settings === 0 ? [] : [`${settings} settings of Airflow itself, left out`]),
    ...(isCrlf ? [`the lines of ${shown} end in CR LF, which a shell reads as a part of each value`] : []),
  ]
}

function badLine({ shown }: TextFile, line: number, name: string | undefined, text: string): Finding {
  const hint =
    text === NOT_UTF8 ? 'save the file as UTF-8' : 'a line is KEY=value, or a comment that begins with #; quotes close'
  return { severity: 'error', code: 'import-bad-line', where: `${shown}:${line}`, id: name, text, hint }
}
