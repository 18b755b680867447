/**
 * Suggests the lines to add to plenum.yaml so that an entry can be rotated. Pure.
 *
 * Fields are declared as `prompt`, which keeps each environment's current value in Vault. `conn_type` and `port` do not
 * support `prompt`, so their values are written out.
 *
 * Invariant: the lines contain no other field's value.
 */
import { storedName } from '../../airflow/credential-fields.ts'
import { isKeyAsLogin } from '../../airflow/detect/index.ts'
import { credentialFields, formOf, isSecretField } from '../../airflow/index.ts'
import { usesSnowflakePassword } from '../../airflow/snowflake.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Values } from '../../core/entries/content.ts'
import { type DeclaredEntry, type RotationRule, splitFieldPath, URI_FIELD } from '../../hub/index.ts'
import { isKeptInVault, SNOWFLAKE_KEY } from '../../hub/rotation-methods.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id'> & { readonly declared?: DeclaredEntry | undefined }

interface SuggestedRule {
  readonly by: RotationRule['by']
  /** As YAML. Undefined if the default is right. */
  readonly field?: string | undefined
  readonly changing: readonly string[]
}

export interface Suggestion {
  /** Whether the lines replace the whole declaration. If false, they are added to the existing declaration. */
  readonly isWhole: boolean
  readonly lines: readonly string[]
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

export function suggestDeclaration(entry: Named, fields: Values): Suggestion {
  const { kind, id, declared } = entry
  const type = kind === 'connection' ? typeIn(fields) : 'generic'
  const port = kind === 'connection' ? Number(fields.get('port')?.reveal()) : undefined
  const { by, field, changing } = kind === 'connection' ? connectionRule(type, fields) : valueRule(entry, fields)
  const rule = `rotate: { every: 90d, by: ${by}${field === undefined ? '' : `, field: ${field}`} }`
  const names = [...fields.keys()].filter((name) => kind !== 'connection' || !['conn_type', 'port'].includes(name))
  const decided = changing.filter((name) => declared === undefined || !isKeptInVault(declared, name))
  const variable = envNameOf(entry)
  if (variable !== undefined)
    return {
      isWhole: false,
      lines: [...(decided.length > 0 ? [`prompt: ${variable}  # in place of its present source`] : []), rule],
    }
  const hasFields = declared?.external === false && !declared.fields.has(URI_FIELD)
  if (hasFields && (decided.length === 0 || kind !== 'variable'))
    return { isWhole: false, lines: [...prompts(decided.map(splitFieldPath)), rule] }
  const own =
    kind === 'variable'
      ? [`prompt: ${scalar(id)}`]
      : [
          ...(kind === 'connection' ? [`conn_type: ${scalar(type)}`] : []),
          ...(port ? [`port: ${port}`] : []),
          ...prompts([...new Set([...names, ...changing])].map(splitFieldPath), ` of ${id}`),
        ]
  const test = declared?.test === undefined ? [] : [`test: ${JSON.stringify(declared.test)}`]
  const name = kind === 'secret' ? id.slice(id.indexOf('/') + 1) : id
  return { isWhole: true, lines: [`${scalar(name)}:`, ...indented([...own, ...sharing(declared), ...test, rule])] }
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
  if (type === 'snowflake' && isKey)
    return { by: type, field: main === SNOWFLAKE_KEY ? undefined : scalar(main), changing }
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

function listed(names: readonly string[]): string {
  const text = names.map(scalar).join(', ')
  return names.length === 1 ? text : `[${text}]`
}

function prompts(paths: readonly (readonly string[])[], of = ''): string[] {
  return [...new Set(paths.map(([key = '']) => key))].flatMap((key) => {
    const below = paths.flatMap(([first, ...rest]) => (first === key && rest.length > 0 ? [rest] : []))
    return below.length === 0
      ? `${scalar(key)}: { prompt: ${scalar(key + of)} }`
      : [`${scalar(key)}:`, ...indented(prompts(below, of))]
  })
}

function sharing(declared: DeclaredEntry | undefined): string[] {
  const { sharedWith } = declared ?? {}
  if (sharedWith === undefined) return []
  return [sharedWith === 'all' ? 'shared: true' : `share_with: [${sharedWith.map(scalar).join(', ')}]`]
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`)
}

function scalar(text: string): string {
  return /^(?!(?:true|false|null|yes|no|on|off|y|n)$)[a-z_][\w.+-]*$/i.test(text) ? text : JSON.stringify(text)
}
