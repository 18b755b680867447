/**
 * Decides, across the whole project, which values become connections and which become variables. A value moves to Vault
 * only if all the code that reads it can be edited. Otherwise the project would use two copies of the same secret.
 */
import { suggestsSecret, objectOfName } from '../names.ts'
import type { Move } from './moves.ts'
import type { Read } from './reads.ts'
import type { EditOptions, NeededEntry, NeededField, ValueSource } from './contract.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface Candidate extends Move {
  readonly path: string
  readonly read: Read
  /** The expression that reads the value, as source code. */
  readonly text: string
}

/** The entry that the edited code reads a value from: a connection if `field` is set, otherwise a variable. */
export interface Target {
  readonly id: string
  readonly field?: NeededField['field']
}

/** All the places in the code that read one value. */
export type Value = readonly [Candidate, ...Candidate[]]

const PART =
  /^([a-z]\w*?)_(host|hostname|port|user|username|login|password|passwd|pass|pwd|db|db_name|dbname|database|schema|account|api_key|api_secret|api_passphrase|secret_key|key|secret|passphrase)$/
/**
 * Maps each connection field to the variable name suffixes that can fill it: `db_user` becomes the `login`, for
 * example. If several variables match a field, the suffix listed first wins. Variables that fill no field go into
 * `extra`.
 */
const FIELDS = {
  host: ['host', 'hostname'],
  port: ['port'],
  login: ['user', 'username', 'login'],
  password: ['password', 'passwd', 'pass', 'pwd', 'api_key', 'key'],
  schema: ['database', 'db', 'db_name', 'dbname', 'schema'],
} as const

/** Returns the variable name suffixes that can fill a connection's field, in order of precedence. */
export function suffixesOf(field: string): readonly string[] {
  return Object.entries(FIELDS).find(([name]) => name === field)?.[1] ?? [field.replace('extra.', '')]
}

export const belongsInVault = (name: string): boolean => suggestsSecret(name) || objectOfName(name) !== undefined

const suffixOf = (name: string): string => PART.exec(name.toLowerCase())?.[2] ?? ''
/** Returns the id of the connection that a value with this name may belong to, or an empty string. */
const connectionIdOf = (name: string): string => {
  const id = PART.exec(name.toLowerCase())?.[1] ?? ''
  // Never create a connection with an id like `postgres_default`. Hooks use such ids by default, so the new connection
  // would affect other tasks.
  return name.startsWith('AIRFLOW_') || id.endsWith('_default') ? '' : id
}
const entryIdOf = (name: string): string => objectOfName(name)?.id ?? name.toLowerCase()
const partOf = ([{ read }]: Value): string => suffixOf(read.name)
const stemOf = ([{ read }]: Value): string => connectionIdOf(read.name)
const filesOf = (candidates: readonly Candidate[]): string[] => [...new Set(candidates.map(({ path }) => path))]
const functionsOf = (value: Value): string[] =>
  value.flatMap(({ path, tasks }) => tasks.map(({ scope }) => `${path} ${scope}`))
const sourceOf = ([{ read }]: Value): ValueSource => ({
  from: read.kind === 'environment' ? 'environment' : 'variable',
  name: read.name,
})

/** Assigns values to connections and variables. `values` must contain only values that are safe to move. */
export function entriesFor(
  values: readonly Value[],
  taken: NonNullable<EditOptions['taken']>,
): { needs: NeededEntry[]; targets: Map<Candidate, Target> } {
  const needs: NeededEntry[] = []
  const targets = new Map<Candidate, Target>()
  for (const [id, alike] of groupBy(values.filter(fitsConnection), stemOf)) {
    const members = taken.connections.has(id) ? [] : readTogether(alike)
    const fields = members.map((value) => {
      const field = fieldFor(partOf(value), members.map(partOf))
      for (const candidate of value) targets.set(candidate, { id, field })
      return { field, source: sourceOf(value) }
    })
    if (fields.length > 0)
      needs.push({ kind: 'connection', id, connType: 'generic', fields, files: filesOf(members.flat()) })
  }
  const single = values.filter(
    ([one]) => one.read.kind === 'environment' && belongsInVault(one.read.name) && !targets.has(one),
  )
  for (const [id, [value, ...rivals]] of groupBy(single, ([{ read }]) => entryIdOf(read.name))) {
    if (rivals.length > 0 || taken.variables.has(id)) continue
    for (const candidate of value) targets.set(candidate, { id })
    needs.push({ kind: 'variable', id, source: sourceOf(value), files: filesOf(value) })
  }
  return { needs, targets }
}

/**
 * Returns the entry that each environment variable could become if the user changed the code. Goes by the names alone,
 * and omits those that are computed.
 */
export function suggestedTargets(names: readonly string[]): Map<string, Target> {
  const known = [...new Set(names)].filter((name) => /^\w+$/.test(name))
  return new Map(
    [...groupBy(known, connectionIdOf)].flatMap(([id, alike]) => {
      const parts = alike.map(suffixOf)
      const isConnection = id !== '' && formConnection(parts)
      return alike.map((name): [string, Target] => [
        name,
        isConnection ? { id, field: fieldFor(suffixOf(name), parts) } : { id: entryIdOf(name) },
      ])
    }),
  )
}

/**
 * Checks whether a value can become a connection field. It cannot if any code reads it with a default, deserializes it
 * as JSON, or needs it in a template.
 */
const fitsConnection = (value: Value): boolean =>
  stemOf(value) !== '' &&
  value.every(({ read, templates }) => templates.length === 0 && !read.isJson && (read.fallback ?? 'None') === 'None')

/**
 * Picks the values that make up one connection: a password, and the values that are read in the same function as that
 * password. Returns an empty list if they do not form a connection.
 */
function readTogether(alike: readonly Value[]): Value[] {
  const parts = alike.map(partOf)
  const password = alike.find((value) => fieldFor(partOf(value), parts) === 'password')
  if (password === undefined || new Set(parts).size < parts.length) return []
  const functions = new Set(functionsOf(password))
  const members = alike.filter((value) => functionsOf(value).some((one) => functions.has(one)))
  return formConnection(members.map(partOf)) ? members : []
}

/** Checks whether values with these suffixes are a password and at least one other field. */
function formConnection(parts: readonly string[]): boolean {
  const password = parts.find((part) => fieldFor(part, parts) === 'password')
  // The suffix `_key` alone does not indicate a credential: `sheet_key` and `s3_key` are identifiers. Require a
  // matching `_secret` too.
  return parts.length > 1 && password !== undefined && (password !== 'key' || parts.includes('secret'))
}

function fieldFor(part: string, parts: readonly string[]): NeededField['field'] {
  const own = Object.entries(FIELDS).find(([, words]) => words.find((word) => parts.includes(word)) === part)
  return (own?.[0] as keyof typeof FIELDS | undefined) ?? `extra.${part}`
}
