/**
 * Suggests the lines to add to plenum.yaml so that an entry can be rotated. Pure.
 *
 * Fields are declared as `prompt`, which keeps each environment's current value in Vault. `conn_type` and `port` do not
 * support `prompt`, so their values are written out.
 *
 * Invariant: the lines contain no other field's value.
 */
import { isSecretField } from '../../airflow/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { type DeclaredEntry, splitFieldPath, URI_FIELD } from '../../hub/index.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id'> & { readonly declared?: DeclaredEntry | undefined }

export interface Suggestion {
  /** Whether the lines replace the whole declaration. If false, they are added to the existing declaration. */
  readonly isWhole: boolean
  readonly lines: readonly string[]
}

export function suggestDeclaration(entry: Named, fields: ReadonlyMap<string, Sensitive<Json>>): Suggestion {
  const { kind, id, declared } = entry
  const stored = kind === 'connection' ? fields.get('conn_type')?.reveal() : undefined
  const type = typeof stored === 'string' && /^[a-z]\w*(?:\+\w+)?$/i.test(stored) ? stored : 'generic'
  const names = [...fields.keys()].filter((name) => kind !== 'connection' || !['conn_type', 'port'].includes(name))
  const port = kind === 'connection' ? Number(fields.get('port')?.reveal()) : undefined
  const secret = names.find((name) => kind !== 'connection' || isSecretField(type, splitFieldPath(name)))
  const field = names.includes('password') ? 'password' : (secret ?? 'password')
  const source = declared?.fields.get(field)?.kind
  const isDatabase = field === 'password' && (type === 'postgres' || type === 'mysql')
  const isDefault = field === 'password' || (kind !== 'connection' && names.length === 1)
  const by = isDatabase ? type : source === 'generate' ? 'generate' : 'hand'
  const rule = `rotate: { every: 90d, by: ${by}${isDefault ? '' : `, field: ${scalar(field)}`} }`
  const isKept = source === 'generate' || source === 'prompt'
  const hasFields = declared?.external === false && !declared.fields.has(URI_FIELD)
  if (hasFields && (isKept || kind !== 'variable'))
    return { isWhole: false, lines: [...(isKept ? [] : prompts([splitFieldPath(field)])), rule] }
  const own =
    kind === 'variable'
      ? [`prompt: ${scalar(id)}`]
      : [
          ...(kind === 'connection' ? [`conn_type: ${scalar(type)}`] : []),
          ...(port ? [`port: ${port}`] : []),
          ...prompts([...new Set([...names, field])].map(splitFieldPath)),
        ]
  const name = kind === 'secret' ? id.slice(id.indexOf('/') + 1) : id
  return { isWhole: true, lines: [`${scalar(name)}:`, ...indented([...own, ...sharing(declared), rule])] }
}

function prompts(paths: readonly (readonly string[])[]): string[] {
  return [...new Set(paths.map(([key = '']) => key))].flatMap((key) => {
    const below = paths.flatMap(([first, ...rest]) => (first === key && rest.length > 0 ? [rest] : []))
    return below.length === 0
      ? `${scalar(key)}: { prompt: ${scalar(key)} }`
      : [`${scalar(key)}:`, ...indented(prompts(below))]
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
