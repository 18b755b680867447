/** Finds the value of a declared entry among environment variables. Pure. */
import { isSecretName } from '../../../../airflow/detect/index.ts'
import { groupBy } from '../../../../base/collections/groups.ts'
import { parseRecord } from '../../../../base/json/record.ts'
import { fitsField } from '../../../../hub/shape.ts'
import { type Json, type Sensitive, sensitive } from '../../../../base/sensitive/index.ts'
import type { DeclaredEntry } from '../../../../hub/index.ts'
import { suffixesOf } from '../../../../sources/dags/edits/entries.ts'
import { entryWithId } from '../../../../sources/read/environment-object.ts'
import type { ImportedEntry, Origin } from '../../../../sources/read/index.ts'
import { isSameData } from '../../../../sources/clean-up/index.ts'
import { connectionEnvName, variableEnvName } from '../../../../airflow/index.ts'
import { TO_AIRFLOW } from '../../../../hub/env-vars.ts'

export type Wanted = Pick<DeclaredEntry, 'kind' | 'id' | 'project' | 'shape' | 'envVars'>

/** A file's variables, or those of the process. */
export interface Variables {
  /** Set if these are the variables of one name under `to`. */
  readonly recipient?: string
  /** Whether the values are only defaults from git. */
  readonly isDefault?: boolean
  readonly isShell?: boolean
  /** Whether the values come from the file of `--from`, in whole or in part. */
  readonly isGiven?: boolean
  readonly where: string
  readonly get: (name: string) => Sensitive<string> | undefined
}

/** Whether an env file has this line, although the containers never got it. */
export type IsUnusedLine = (name: string, value: string) => boolean

/** Also hides such a line in a shell that has loaded the file. */
export function withoutUnusedLines(source: Variables, isUnused: IsUnusedLine): Variables {
  const get: Variables['get'] = (name) => {
    const value = source.get(name)
    return value === undefined || isUnused(name, value.reveal()) ? undefined : value
  }
  return { ...source, get }
}

/** Whether the entry is a variable as `AIRFLOW_VAR_NAME=` defines it. */
export function isBlank({ kind, data }: Pick<ImportedEntry, 'kind' | 'data'>): boolean {
  return kind === 'variable' && data.reveal()['value'] === ''
}

export interface Found {
  readonly entry: ImportedEntry
  readonly from: string
}

export type GivenValue = Found | { readonly problem: string }

export const addressOf = ({ kind, id }: Pick<Wanted, 'kind' | 'id'>): string => `${kind}:${id}`

/** The variable that Airflow falls back to if Vault does not answer. */
export function airflowName({ kind, id }: Pick<Wanted, 'kind' | 'id'>): string {
  return kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
}

/** Whether the variable is one of Airflow's encryption and signing keys, of which each clone may have its own. */
export function isOwnKey(name: string): boolean {
  return /^AIRFLOW__.*_(?:FERNET_KEY|SECRET_KEY|JWT_SECRET)$/.test(name)
}

/** Shells and CI systems allow fewer characters in a name than Airflow does. */
const portable = (name: string): string => name.replaceAll(/\W/g, '_')

/** Returns the variables that together supply the entry. Empty for a service secret whose fields are not known. */
export function namesToSet(entry: Wanted, all: readonly Wanted[]): string[] {
  if (entry.kind === 'secret') return entry.shape?.fields.map(({ name }) => fieldVariable(entry, name)) ?? []
  const name = airflowName(entry)
  const isAmbiguous =
    portable(name) !== name &&
    all.map(airflowName).some((other) => other !== name && portable(other) === portable(name))
  return [isAmbiguous ? name : portable(name)]
}

/** The fields of an imported `.env` keep their names. Any other field, such as `user`, needs the secret's name too. */
function fieldVariable({ id, envVars }: Wanted, field: string): string {
  const listed = envVars?.find((one) => one.field === field)?.name
  if (listed !== undefined) return listed
  return id.endsWith('/env') ? field : portable(`${id}_${field}`.toUpperCase())
}

/** Takes the entry from the first source that has it. An invalid value is reported, and no later source replaces it. */
export function givenValue(
  entry: Wanted,
  all: readonly Wanted[],
  sources: readonly Variables[],
): GivenValue | undefined {
  const own = sources.filter(({ recipient = TO_AIRFLOW }) => recipient === TO_AIRFLOW)
  for (const [index, source] of own.entries()) {
    const given = whole(entry, all, source) ?? fromFields(entry, own.slice(0, index + 1))
    if (given !== undefined) return given
  }
  return undefined
}

export interface Held {
  readonly entry: Wanted
  readonly data: ImportedEntry['data']
}

/**
 * Describes the supplied values that differ from the store's, as on a CI runner that keeps its store between jobs. Those
 * of `--from` are left out, because the user is offered them.
 */
export function unusedValues({ entry, data }: Held, all: readonly Wanted[], supplied: readonly Variables[]): string[] {
  const sources = supplied.filter(({ isDefault }) => !isDefault)
  const unused = (from: string): string => `${from} was not used: ${entry.id} already has another value`
  if (entry.kind === 'secret' && entry.envVars !== undefined)
    return entry.envVars.flatMap(({ name, field, isFile }) => {
      const [source, stored] = [sources.find(({ get }) => get(name) !== undefined), data.reveal()[field]]
      if (source === undefined || source.isGiven || isFile || typeof stored !== 'string' || stored === '') return []
      return source.get(name)?.reveal() === stored ? [] : unused(`${name} in ${source.where}`)
    })
  const given = givenValue(entry, all, sources)
  if (given === undefined || ('entry' in given && isSameData(given.entry.data, data))) return []
  if ('problem' in given) return [given.problem]
  const isOffered =
    givenValue(
      entry,
      all,
      sources.filter(({ isGiven }) => isGiven),
    ) !== undefined
  return isOffered ? [] : [unused(given.from)]
}

function whole(entry: Wanted, all: readonly Wanted[], { where, get }: Variables): GivenValue | undefined {
  const { kind, id } = entry
  if (kind === 'secret') return undefined
  // API_TOKEN may supply `api_token`, but a variable named `user` must not get the shell's USER.
  const plain = kind === 'variable' && isSecretName(id.toUpperCase()) ? [id.toUpperCase()] : []
  const own = airflowName(entry)
  const listed = kind === 'variable' ? (entry.envVars ?? []).map((one) => one.name) : []
  // `namesToSet` may compare all entries, and this runs for each entry at every `plenum up`.
  const spellings = get(portable(own)) === undefined ? [] : namesToSet(entry, all)
  const name = [own, ...spellings, ...plain, ...listed].find((one) => get(one) !== undefined)
  const value = name === undefined ? undefined : get(name)
  if (name === undefined || value === undefined) return undefined
  const from = `${name} in ${where}`
  const place = { kind: 'lines', file: where, line: 0, lastLine: 0, name } as const
  const origin: Origin = { source: 'env-file', where: from, place }
  const read = entryWithId({ kind, id, team: undefined }, value, origin, [])
  if (read.kind !== 'found') return { problem: `${from} is invalid: ${read.finding?.text}` }
  return { entry: imported(entry, read.found.data), from }
}

/** Builds a service secret, or a generic connection from variables such as PG_HOST and PG_PASSWORD. */
function fromFields(entry: Wanted, sources: readonly Variables[]): GivenValue | undefined {
  const { kind, id, shape } = entry
  if (shape === undefined || shape.fields.length === 0) return undefined
  if (kind === 'connection' && shape.type !== 'generic') return undefined
  const found = shape.fields.flatMap(({ name: field, kind: type }) => {
    const names =
      kind === 'secret' ? [fieldVariable(entry, field)] : suffixesOf(field).map((one) => `${id}_${one}`.toUpperCase())
    const all = sources.flatMap(({ where, get }) =>
      names.map((name) => ({ field, type, name, where, text: get(name)?.reveal() })),
    )
    return all.find(({ text }) => text !== undefined) ?? []
  })
  if (found.length < shape.fields.length) return undefined
  const data: Record<string, Json> = kind === 'connection' ? { conn_type: 'generic' } : {}
  const extra: Record<string, Json> = {}
  for (const { field, type, name, where, text = '' } of found) {
    const wanted = kind === 'connection' && field === 'port' ? 'number' : type
    const value = wanted === 'text' ? text : ((parseRecord(`{"value":${text}}`)?.['value'] ?? null) as Json)
    if (!fitsField({ kind: wanted }, value))
      return { problem: `${name} in ${where} is invalid: expected a JSON ${wanted}` }
    if (kind === 'connection' && field.startsWith('extra.')) extra[field.slice('extra.'.length)] = value
    else data[field] = value
  }
  const from = [...groupBy(found, ({ where }) => where)].map(
    ([where, own]) => `${own.map(({ name }) => name).join(', ')} in ${where}`,
  )
  return {
    entry: imported(entry, sensitive(Object.keys(extra).length === 0 ? data : { ...data, extra })),
    from: from.join('; '),
  }
}

export function imported({ kind, id, project }: Wanted, data: ImportedEntry['data']): ImportedEntry {
  return {
    kind,
    id,
    project,
    data,
    because: 'declared',
    reason: 'it is declared',
    metadata: {},
    origins: [],
    notes: [],
  }
}
