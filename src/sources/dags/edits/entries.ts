/** Suggests, from their names, which environment variables could become connections and which variables. */
import { objectOfName } from '../names.ts'
import { groupBy } from '../../../base/collections/groups.ts'

type ConnectionField = 'host' | 'port' | 'login' | 'password' | 'schema' | `extra.${string}`

/** The entry that code could read a value from: a connection if `field` is set, otherwise a variable. */
export interface Target {
  readonly id: string
  readonly field?: ConnectionField
}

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

const suffixOf = (name: string): string => PART.exec(name.toLowerCase())?.[2] ?? ''
/** Returns the id of the connection that a value with this name may belong to, or an empty string. */
const connectionIdOf = (name: string): string => {
  const id = PART.exec(name.toLowerCase())?.[1] ?? ''
  // Never suggest a connection with an id like `postgres_default`. Hooks use such ids by default, so the new connection
  // would affect other tasks.
  return name.startsWith('AIRFLOW_') || id.endsWith('_default') ? '' : id
}
const entryIdOf = (name: string): string => objectOfName(name)?.id ?? name.toLowerCase()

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

/** Checks whether values with these suffixes are a password and at least one other field. */
function formConnection(parts: readonly string[]): boolean {
  const password = parts.find((part) => fieldFor(part, parts) === 'password')
  // The suffix `_key` alone does not indicate a credential: `sheet_key` and `s3_key` are identifiers. Require a
  // matching `_secret` too.
  return parts.length > 1 && password !== undefined && (password !== 'key' || parts.includes('secret'))
}

function fieldFor(part: string, parts: readonly string[]): ConnectionField {
  const own = Object.entries(FIELDS).find(([, words]) => words.find((word) => parts.includes(word)) === part)
  return (own?.[0] as keyof typeof FIELDS | undefined) ?? `extra.${part}`
}
