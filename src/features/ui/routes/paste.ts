/** Decides which entry each line of a pasted `.env` file goes to. The file is parsed as `plenum import` parses it. */
import * as z from 'zod'
import { type Action, type EntryName, NAME, action } from './action.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import {
  type DeclaredEntry,
  type DotenvValue,
  URI_FIELD,
  joinFieldPath,
  parseDotenv,
  textOf,
} from '../../../hub/index.ts'
import type { EnteredEntry, EnteredField } from '../../entries/index.ts'
import { type OpenHub, requireProject } from '../../../core/runtime/open-hub.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { WHOLE_URL } from '../../../base/text/whole-url.ts'
import { badValue } from '../../../core/entries/change-fields.ts'
import { connectionEnvName, variableEnvName } from '../../../airflow/index.ts'
import { declarationIn, isVaultOnly } from '../../../core/entries/sources.ts'
import { entryOfVariable } from './entry.ts'
import { envVarsNamed } from '../../../hub/pages.ts'
import { readConnectionText } from '../../../hub/connection-text.ts'
export interface PasteRequest {
  readonly text: string
  readonly project: string
  /** The service secret for the lines that are unrelated to Airflow. If empty, they become environment variables. */
  readonly secret: string
}

export const PASTE_REQUEST: z.ZodType<PasteRequest> = z.object({ text: z.string(), project: NAME, secret: z.string() })

export type PastedLine = { readonly line: number; readonly name: string } & (Target | { readonly leftOut: string })

interface Target {
  readonly entry: EntryName
  /** Undefined for a whole connection. */
  readonly field: string | undefined
}

export const PASTE: Action<readonly PastedLine[]> = action(
  PASTE_REQUEST,
  async ({ open }, request) => readPasted(open, request).lines,
)

/** Only `entries` has values. @throws {CommandError} */
export function readPasted(open: OpenHub, request: PasteRequest): { lines: PastedLine[]; entries: EnteredEntry[] } {
  if (open.hub.projects.length > 0) requireProject(open.hub, request.project)
  const { values, problems, bare, enclosed } = parseDotenv(request.text, new Map())
  const targetOf = targetFinder(open, request)
  const entries = new Map<string, EnteredEntry>()
  const take = (name: string, text: Sensitive<string>): Target => {
    const { entry, field } = targetOf(name)
    if (text.reveal() === '' && entry.kind !== 'variable') throw leftOut('the value is empty')
    const entered = field === undefined ? fieldsOfConnection(entry.id, text) : new Map([[field, { text }]])
    const before = entries.get(`${entry.kind}:${entry.id}`)
    for (const [key, one] of entered)
      if ((before?.fields.get(key) ?? one).text.reveal() !== one.text.reveal())
        throw leftOut(`another line gives ${key} of ${entry.id} a different value`)
    const fields = new Map([...(before?.fields ?? []), ...entered])
    entries.set(`${entry.kind}:${entry.id}`, { ...entry, fields, isWhole: before?.isWhole || field === undefined })
    return { entry, field }
  }
  const outcomeOf = (name: string, { line, lastLine, value, references }: DotenvValue) => {
    const inner = enclosed.find((one) => one > line && one <= lastLine)
    if (inner !== undefined) return { leftOut: `its quote runs on to line ${lastLine}, and may not be closed` }
    if (references.some(({ from }) => from === 'nowhere'))
      return { leftOut: 'refers to a variable that is not set on an earlier line' }
    try {
      return take(name, value)
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      return { leftOut: [error.message, error.hint ?? []].flat().join('; ') }
    }
  }
  const lines = [
    ...[...values].flatMap(([name, one]): PastedLine[] => [
      ...one.earlier.map((line) => ({ line, name, leftOut: `overridden by line ${one.line}` })),
      { line: one.line, name, ...outcomeOf(name, one) },
    ]),
    ...problems.map(({ line, text }) => ({ line, name: '', leftOut: text.replace(/^skipped this line: /, '') })),
    ...enclosed.map((line) => ({ line, name: '', leftOut: 'inside the quotes of an earlier line' })),
    ...bare.map((line) => ({ line, name: '', leftOut: 'this line has no value' })),
  ]
  return { lines: lines.sort((a, b) => a.line - b.line), entries: [...entries.values()] }
}

function leftOut(reason: string): CommandError {
  return new CommandError('entry-value', reason)
}

function fieldsOfConnection(id: string, text: Sensitive<string>): Map<string, EnteredField> {
  const reading = readConnectionText(id, text)
  if ('problem' in reading) throw badValue(reading.problem, reading.hint)
  return new Map(
    [...reading.fields].map(([name, value]) => [
      name,
      { text: textOf(value), isJson: typeof value.reveal() !== 'string' },
    ]),
  )
}

/** The returned function throws a `CommandError` for a name that cannot be imported. */
function targetFinder(open: OpenHub, { project, secret }: PasteRequest): (name: string) => Target {
  const { hub } = open
  const envName = ({ kind, id }: EntryName): string => (kind === 'connection' ? connectionEnvName : variableEnvName)(id)
  // The chosen project's entries come last, and win.
  const objects = hub.entries
    .filter(({ kind }) => kind !== 'secret')
    .sort((a, b) => Number(a.project === project) - Number(b.project === project))
  const byEnvName = new Map(objects.map((one) => [envName(one), one]))
  const references = hub.entries.flatMap(({ fields }) => [...fields.values()])
  const referred = new Set(references.flatMap((one) => (one.kind === 'env' ? one.name : [])))
  const existing = (declared: DeclaredEntry, field: string | undefined): Target => {
    const { kind, id } = declared
    if (declared.project !== project && (kind === 'secret' || hub.teams === 'apart'))
      throw leftOut(`${id} is declared by project ${declared.project}. Choose that project`)
    if (!isVaultOnly(declared, field ?? '')) throw leftOut(`${id} is set in plenum.yaml`)
    return { entry: { kind, id, project: declared.project }, field }
  }
  return (name) => {
    const listed = envVarsNamed(hub, name)
    // Any team can list any name, so a value goes only to the project that the user chose.
    const own = listed.find(({ entry }) => entry.project === project)
    if (own?.isFile) throw leftOut("this is a file's path. Open the variable to enter the file's content")
    if (own !== undefined) return existing(own.entry, own.field === WHOLE_URL ? URI_FIELD : own.field)
    if (listed[0] && (secret === '' || hub.teams !== 'apart'))
      throw leftOut(`project ${listed[0].entry.project} lists this variable. Choose that project`)
    if (referred.has(name)) throw leftOut('plenum.yaml already refers to this variable')
    if (name.startsWith('AIRFLOW__')) throw leftOut('this is an Airflow setting')
    const [, family, rest] = /^AIRFLOW_(CONN|VAR)_(.+)/.exec(name) ?? []
    if (rest === undefined && secret === '') return { entry: entryOfVariable(open, name, project), field: 'value' }
    const kind = rest === undefined ? 'secret' : family === 'CONN' ? 'connection' : 'variable'
    const entry = { kind, id: rest?.toLowerCase() ?? `${project}/${secret}`, project } as const
    const field = { connection: undefined, variable: 'value', secret: joinFieldPath([name]) }[kind]
    const declared = kind === 'secret' ? declarationIn(open, entry) : byEnvName.get(envName(entry))
    return declared === undefined ? { entry, field } : existing(declared, field)
  }
}
