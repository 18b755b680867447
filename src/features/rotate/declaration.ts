/**
 * Works out the declaration with which an entry can be rotated. Pure.
 *
 * Fields are declared as `prompt`, which keeps each environment's current value in Vault. `conn_type` and `port` do not
 * support `prompt`, so their values are written out.
 *
 * Invariant: it contains no other field's value.
 */
import { storedName } from '../../airflow/credential-fields.ts'
import { isKeyAsLogin } from '../../airflow/detect/index.ts'
import { credentialFields, formOf, isSecretField } from '../../airflow/index.ts'
import { usesSnowflakePassword } from '../../airflow/snowflake.ts'
import { visible, type Json } from '../../base/sensitive/index.ts'
import type { Values } from '../../core/entries/content.ts'
import { type DeclaredEntry, type RotationRule, splitFieldPath, URI_FIELD } from '../../hub/index.ts'
import { isKeptInVault, SNOWFLAKE_KEY } from '../../hub/rotation-methods.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envNameOf, isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { isMapping, type Mapping } from '../../hub/value.ts'
import { DELIVERY_KEYS } from '../../hub/schema/env-vars-schema.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id'> & { readonly declared?: DeclaredEntry | undefined }

interface SuggestedRule {
  readonly by: RotationRule['by']
  /** Undefined if the default is right. */
  readonly field?: string | string[] | undefined
  readonly changing: readonly string[]
}

export interface Suggestion {
  /** Whether `keys` replace the whole declaration. If false, they are merged into it. */
  readonly isWhole: boolean
  readonly keys: Mapping
}

/** Returns advice for an entry that no rule can rotate. */
export function whyNoRule({ kind, id, declared }: Named, fields: Values): string | undefined {
  if (declared?.isFernetKey === true)
    return 'a rule cannot rotate the Fernet key: put a new key before the old one, separated by a comma, and run `airflow rotate-fernet-key`'
  if (kind !== 'connection' || fields.has('conn_uri')) return undefined
  const [type, names] = [typeIn(fields), [...fields.keys()]]
  const { key } = formOf(type)
  const path = storedName(key?.path, names)
  if (key !== undefined && path !== undefined && fields.get(path)?.reveal())
    return `its key is a file on Airflow's machines. To rotate it, replace ${key.path} with ${key.field}, using ${plenum(`set ${visible(id)}`)}`
  const hasSecret = names.some((name) => isSecretField(type, splitFieldPath(name)))
  return hasSecret ? undefined : 'it stores no secret, so there is nothing to rotate'
}

export function suggestDeclaration(entry: Named, fields: Values, every: string): Suggestion {
  const { kind, id, declared } = entry
  const type = kind === 'connection' ? typeIn(fields) : 'generic'
  const port = kind === 'connection' ? Number(fields.get('port')?.reveal()) : undefined
  const { by, field, changing } = kind === 'connection' ? connectionRule(type, fields) : valueRule(entry, fields)
  const rotate = { every, by, ...(field !== undefined && { field }) }
  const names = [...fields.keys()].filter((name) => kind !== 'connection' || !['conn_type', 'port'].includes(name))
  const decided = changing.filter((name) => declared === undefined || !isKeptInVault(declared, name))
  const variable = envNameOf(entry)
  if (variable !== undefined)
    return decided.length === 0
      ? { isWhole: false, keys: { rotate } }
      : { isWhole: true, keys: { prompt: variable, rotate } }
  const hasFields = declared?.external === false && !declared.fields.has(URI_FIELD)
  if (hasFields && (decided.length === 0 || kind !== 'variable'))
    return { isWhole: false, keys: { ...prompts(decided.map(splitFieldPath)), rotate } }
  const own =
    kind === 'variable'
      ? { prompt: id }
      : {
          ...(kind === 'connection' && { conn_type: type }),
          ...(port && { port }),
          ...prompts([...new Set([...names, ...changing])].map(splitFieldPath), ` of ${id}`),
        }
  return { isWhole: true, keys: { ...own, rotate } }
}

/** What a whole new declaration keeps of the old one: who gets the entry, and how it is tested. */
const KEPT = ['shared', 'share_with', 'test']

/** Returns what to write in place of `written`. */
export function withSuggestion(entry: Named, written: Json | undefined, { isWhole, keys }: Suggestion): Mapping {
  const kept = isEnvVarEntry(entry) ? DELIVERY_KEYS : entry.kind === 'secret' ? [] : KEPT
  const before = Object.entries(isMapping(written) ? written : {}).filter(([key]) => !isWhole || kept.includes(key))
  return merged(Object.fromEntries(before), keys)
}

function merged(before: Mapping, keys: Mapping): Mapping {
  const all = Object.entries(keys).map(([key, value]) => {
    const old = before[key]
    return [key, isMapping(value) && isMapping(old) && !('prompt' in value) ? merged(old, value) : value]
  })
  return { ...before, ...Object.fromEntries(all) }
}

function connectionRule(type: string, fields: Values): SuggestedRule {
  const names = [...fields].flatMap(([name, value]) => (value.reveal() === '' || value.reveal() === null ? [] : name))
  // A key file may be stored as an object, whose keys are the fields.
  const changing = credentialFields(type, names).flatMap((field) => {
    const below = names.filter((name) => name.startsWith(`${field}.`))
    return below.length > 0 ? below : field
  })
  const main = changing.find((name) => name.endsWith('.private_key')) ?? changing[0] ?? 'password'
  const isKey = storedName(formOf(type).key?.field, changing) !== undefined
  if (type === 'snowflake' && isKey) return { by: type, field: main === SNOWFLAKE_KEY ? undefined : main, changing }
  if (usesSnowflakePassword(type, names, (name) => fields.get(name)?.map(String).reveal()))
    return { by: 'snowflake', changing }
  if (changing.join() === 'password' && isKeyAsLogin(type, fields.get('login')?.map(String).reveal() ?? ''))
    changing.unshift('login')
  if (changing.join() !== 'password') return { by: 'hand', field: listed(isKey ? [main] : changing), changing }
  return { by: type === 'postgres' || type === 'mysql' ? type : 'hand', changing }
}

/** A variable or service secret. A key and its signing secret are recognised by their names, as in a connection. */
function valueRule({ declared }: Named, fields: Values): SuggestedRule {
  const names = [...fields.keys()]
  const inExtra = (name: string): string => (name === 'password' ? name : `extra.${name}`)
  const credential = credentialFields('generic', names.map(inExtra))
  const found = names.filter((name) => credential.includes(inExtra(name)))
  const changing = found.length > 0 ? found : names.slice(0, 1)
  const isGenerated = changing.length === 1 && declared?.fields.get(changing.join())?.kind === 'generate'
  const isDefault = names.length === 1 || changing.join() === 'password'
  return { by: isGenerated ? 'generate' : 'hand', field: isDefault ? undefined : listed(changing), changing }
}

function typeIn(fields: Values): string {
  const stored = fields.get('conn_type')?.reveal()
  return typeof stored === 'string' && /^[a-z]\w*(?:\+\w+)?$/i.test(stored) ? stored : 'generic'
}

function listed(names: readonly string[]): string | string[] {
  return names.length === 1 ? names.join() : [...names]
}

function prompts(paths: readonly (readonly string[])[], of = ''): Mapping {
  return Object.fromEntries(
    [...new Set(paths.map(([key = '']) => key))].map((key) => {
      const below = paths.flatMap(([first, ...rest]) => (first === key && rest.length > 0 ? [rest] : []))
      return [key, below.length === 0 ? { prompt: key + of } : prompts(below, of)]
    }),
  )
}
