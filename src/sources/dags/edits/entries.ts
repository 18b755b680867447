/**
 * Decides, for the whole project at once, which values become a connection and which a variable. A value moves only if
 * every read of it moves, so that the code never reads two copies of one secret.
 */
import { namesSecret, objectOfName } from '../names.ts'
import type { Move } from './moves.ts'
import type { Read } from './reads.ts'
import type { EditOptions, NeededEntry, NeededField, ValueSource } from './contract.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface Candidate extends Move {
  readonly path: string
  readonly read: Read
  /** The read as it is written. */
  readonly text: string
}

/** Where the new code finds a value. With a field, in a connection. */
export interface Target {
  readonly id: string
  readonly field?: NeededField['field']
}

/** All reads of one value. */
export type Value = readonly [Candidate, ...Candidate[]]

const PART =
  /^([a-z]\w*?)_(host|hostname|port|user|username|login|password|passwd|pass|pwd|db|db_name|dbname|database|schema|account|api_key|api_secret|api_passphrase|secret_key|key|secret|passphrase)$/
/** The first part that a group has gets the field. All other parts go into `extra`. */
const FIELDS = {
  host: ['host', 'hostname'],
  port: ['port'],
  login: ['user', 'username', 'login'],
  password: ['password', 'passwd', 'pass', 'pwd', 'api_key', 'key'],
  schema: ['database', 'db', 'db_name', 'dbname', 'schema'],
} as const

export const isWantedInVault = (name: string): boolean => namesSecret(name) || objectOfName(name) !== undefined

const partOf = ([{ read }]: Value): string => PART.exec(read.name.toLowerCase())?.[2] ?? ''
const stemOf = ([{ read }]: Value): string => PART.exec(read.name.toLowerCase())?.[1] ?? ''
const filesOf = (candidates: readonly Candidate[]): string[] => [...new Set(candidates.map(({ path }) => path))]
const functionsOf = (value: Value): string[] =>
  value.flatMap(({ path, tasks }) => tasks.map(({ scope }) => `${path} ${scope}`))
const sourceOf = ([{ read }]: Value): ValueSource => ({
  from: read.kind === 'environment' ? 'environment' : 'variable',
  name: read.name,
})

/** `values` are those that are free to move. */
export function entriesFor(
  values: readonly Value[],
  taken: NonNullable<EditOptions['taken']>,
): { needs: NeededEntry[]; targets: Map<Candidate, Target> } {
  const needs: NeededEntry[] = []
  const targets = new Map<Candidate, Target>()
  for (const [id, alike] of groupBy(values.filter(fitsConnection), stemOf)) {
    // Hooks fall back on `postgres_default` and its like, so a new connection of that name would reach other tasks.
    const members = taken.connections.has(id) || id.endsWith('_default') ? [] : readTogether(alike)
    const fields = members.map((value) => {
      const field = fieldFor(partOf(value), members.map(partOf))
      for (const candidate of value) targets.set(candidate, { id, field })
      return { field, source: sourceOf(value) }
    })
    if (fields.length > 0)
      needs.push({ kind: 'connection', id, connType: 'generic', fields, files: filesOf(members.flat()) })
  }
  const single = values.filter(
    ([one]) => one.read.kind === 'environment' && isWantedInVault(one.read.name) && !targets.has(one),
  )
  for (const [id, [value, ...rivals]] of groupBy(
    single,
    ([{ read }]) => objectOfName(read.name)?.id ?? read.name.toLowerCase(),
  )) {
    if (rivals.length > 0 || taken.variables.has(id)) continue
    for (const candidate of value) targets.set(candidate, { id })
    needs.push({ kind: 'variable', id, source: sourceOf(value), files: filesOf(value) })
  }
  return { needs, targets }
}

/** A connection has no defaults, and its fields are no JSON. */
const fitsConnection = (value: Value): boolean =>
  stemOf(value) !== '' &&
  value.every(
    ({ read, templates }) =>
      templates.length === 0 &&
      !read.isJson &&
      (read.fallback ?? 'None') === 'None' &&
      !read.name.startsWith('AIRFLOW_'),
  )

/** The password, and the values that some function reads along with it. Empty if that makes no connection. */
function readTogether(alike: readonly Value[]): Value[] {
  const parts = alike.map(partOf)
  const password = alike.find((value) => fieldFor(partOf(value), parts) === 'password')
  if (password === undefined || new Set(parts).size < parts.length) return []
  const functions = new Set(functionsOf(password))
  const members = alike.filter((value) => functionsOf(value).some((one) => functions.has(one)))
  // A bare `_key` is often that of a sheet or an object.
  const isLogin = partOf(password) !== 'key' || members.some((value) => partOf(value) === 'secret')
  return members.length > 1 && isLogin ? members : []
}

function fieldFor(part: string, parts: readonly string[]): NeededField['field'] {
  const own = Object.entries(FIELDS).find(([, words]) => words.find((word) => parts.includes(word)) === part)
  return (own?.[0] as keyof typeof FIELDS | undefined) ?? `extra.${part}`
}
