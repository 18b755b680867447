/**
 * `plenum import env-file`: parses `.env` files as python-dotenv does (see `hub/dotenv.ts`), so each variable has the
 * value that Airflow or the project's own code would see. Nothing is executed.
 *
 * Invariant: each name in a file produces one entry, from its last assignment. A line that is not an assignment is
 * reported with its line number.
 *
 * If Docker Compose, a shell or Node would read a different value, the entry gets a note. This matters because a hub is
 * often deployed with one of these tools and developed with another.
 */
import { type Dotenv, type DotenvValue, type EnvSource, parseDotenv } from '../../../hub/index.ts'
import { environmentEntry } from '../environment-object.ts'
import { expansionError, type Finding, type FoundEntry, type Note, type Origin, type Reading } from '../found.ts'
import { isRestOfValue, REST_OF_VALUE } from '../rest-of-value.ts'
import { decodeText, type FileContent, placeOfLines, readEach, type TextFile } from '../text-files.ts'
import { emptyVariableFinding, mergeTraces, NO_TRACE, type Trace, withTrace } from '../variable-trace.ts'
import { dialectNotes, differsInSystemd } from './dialects.ts'
import { sopsDifference } from './sops-dotenv.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface EnvFileOptions {
  /** The process environment, where `${NAME}` is looked up. */
  readonly env: EnvSource
}

/** @throws {ImportError} if variable references exceed their limit. */
export function readEnvFiles(files: readonly TextFile[], { env }: EnvFileOptions): Reading {
  return readEach('env-file', files, (file) => readFile(file, env))
}

function readFile(file: TextFile, env: EnvSource): FileContent {
  const text = decodeText(file)
  const parsed = parseDotenv(text, env)
  if (parsed.tooLargeAt !== undefined) throw expansionError(`${file.shown}:${parsed.tooLargeAt}`)
  const lines = text.split(/\r\n|[\r\n]/)
  const broken = new Set([...parsed.problems.map(({ line }) => line), ...parsed.bare])
  const found: FoundEntry[] = []
  const findings = problems(file, parsed)
  const traces = tracesOf(parsed)
  let settings = 0
  for (const [name, value] of parsed.values) {
    // Skip the metadata that SOPS appends to the file.
    if (name.startsWith('sops_') && parsed.values.has('sops_mac')) continue
    const { line, lastLine } = value
    if (name.includes('\0')) {
      findings.push({
        ...badLine(file, line, undefined, UTF16_LINE),
        hint: 'retype the line and save the file as UTF-8',
      })
      continue
    }
    if (isRestOfValue(name, value.value.reveal(), { isBroken: broken.has(line - 1), text: lines[line - 2] })) {
      findings.push(badLine(file, line, undefined, REST_OF_VALUE))
      continue
    }
    const written = lines.slice(line - 1, lastLine).join('\n')
    if (file.path?.startsWith('/etc/') && differsInSystemd(written)) {
      const hint = `write the value in single quotes, without a comment, or store it with ${plenum('set')}`
      findings.push({ ...badLine(file, line, name, 'not imported, because systemd may read another value'), hint })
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
    const notes = sops?.value !== undefined ? [] : notesOf(file, value, written)
    const object = environmentEntry(name, sops?.value ?? value.value, origin, notes)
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
      // Do not record the name of an unset variable, because the "name" may be part of a password that contains a `$`.
      { fromShell: from === 'environment' || from === 'default' ? [used] : [], hasEmpty: isEmpty },
      (from === 'file' ? traces.get(used) : undefined) ?? NO_TRACE,
    ])
    traces.set(name, mergeTraces(parts))
  }
  return traces
}

const UTF16_LINE = 'line skipped: it looks like UTF-16, which Windows PowerShell writes when appending with >>'

function problems(file: TextFile, { problems: all, bare, enclosed }: Dotenv): Finding[] {
  const without = 'this line has no equals sign and sets nothing'
  const inside = 'this line sets nothing, because it is part of a quoted value that starts above it'
  return [
    ...all.map(({ line, text }) => badLine(file, line, undefined, text)),
    ...bare.map((line): Finding => ({ ...badLine(file, line, undefined, without), severity: 'warning' })),
    ...enclosed.map((line): Finding => ({ ...badLine(file, line, undefined, inside), severity: 'warning' })),
  ]
}

function originOf(file: TextFile, name: string, { line, lastLine }: DotenvValue): Origin {
  const place = placeOfLines(file, { line, lastLine, name })
  return { source: 'env-file', where: `${file.shown}:${line}`, place }
}

function notesOf({ shown }: TextFile, { earlier, references }: DotenvValue, written: string): Note[] {
  const notes: Note[] = []
  if (earlier.length > 0) {
    notes.push({
      kind: 'dialect',
      text: `also set in ${shown} on ${earlier.length === 1 ? 'line' : 'lines'} ${earlier.join(', ')}; the last definition wins`,
    })
  }
  const taken = references.filter(({ from }) => from === 'environment').map(({ name }) => name)
  if (taken.length > 0) {
    const names = [...new Set(taken)].join(', ')
    notes.push({ kind: 'dialect', text: `the value uses ${names} from the current environment` })
  }
  // The note omits the names of unset variables, because they may be part of the secret.
  if (references.some(({ from }) => from === 'nowhere')) notes.push({ kind: 'dialect', text: UNSET_REFERENCE_NOTE })
  return [...notes, ...dialectNotes(written)]
}

const UNSET_REFERENCE_NOTE =
  'a ${…} in the value refers to an unset variable and was replaced with an empty string; use single quotes to keep it as written'

function factsOf({ shown }: TextFile, settings: number, isCrlf: boolean): string[] {
  return [
    ...(settings === 0 ? [] : [`${plural(settings, 'Airflow setting')} skipped`]),
    ...(isCrlf ? [`${shown} has CRLF line endings, so a shell would add a carriage return to each value`] : []),
  ]
}

function badLine({ shown }: TextFile, line: number, name: string | undefined, text: string): Finding {
  const hint = 'write KEY=value and close any quotes, or start a comment with #'
  return { severity: 'error', code: 'import-bad-line', where: `${shown}:${line}`, id: name, text, hint }
}
