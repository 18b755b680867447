/** Builds the rows of an entry's form: its existing fields, plus the usual fields for its connection type. Pure. */
import { canGenerate, namesFormat } from '../../src/airflow/credential-fields.ts'
import { formOf, isSecretField, isSensitiveName } from '../../src/airflow/index.ts'
import type { EntryView } from '../../src/features/ui/routes/entry.ts'
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'
import { joinFieldPath, splitFieldPath } from '../../src/hub/index.ts'

export interface FormRow {
  readonly name: string
  readonly label: string
  readonly isExtra: boolean
  readonly isSecret: boolean
  /** Whether the connection type expects a number, a boolean or an object in this field. */
  readonly isJson: boolean
  /** Whether a random string is a valid value. */
  readonly canGenerate: boolean
}

export function rowsOf(entry: EntryView, type: string, names: readonly string[]): FormRow[] {
  const { kind, id } = entry
  if (kind !== 'connection') {
    return [...new Set(kind === 'variable' || isEnvVarEntry(entry) ? ['value', ...names] : names)].map((name) => ({
      name,
      label: isEnvVarEntry(entry) && name === 'value' ? 'Value' : splitFieldPath(name).join('.'),
      isExtra: false,
      isSecret: kind === 'secret' || isSensitiveName(id) || entry.isFernetKey,
      isJson: false,
      canGenerate:
        entry.isFernetKey || ((kind === 'secret' || isSensitiveName(id)) && !namesFormat(name === 'value' ? id : name)),
    }))
  }
  const form = formOf(type)
  const hasKeys = names.some((name) => name.startsWith('extra.'))
  const known = [
    { name: 'conn_type', label: 'Connection type', kind: 'text', isUsual: true },
    { name: 'description', label: 'Description', kind: 'text', isUsual: true },
    ...form.fields,
    ...form.hidden,
    ...['conn_uri', 'uri'].map((name) => ({ name, label: 'URI', kind: 'text', isUsual: false })),
    {
      name: 'extra',
      label: `${form.extraLabel} as JSON`,
      kind: 'text',
      isUsual: !hasKeys && !form.extra.some((one) => one.isUsual),
    },
    // If `extra` is stored as a string, do not offer form fields for its keys. Saving a single key would replace the
    // whole string.
    ...form.extra.map((one) => ({
      ...one,
      name: joinFieldPath(['extra', one.name]),
      isUsual: one.isUsual && !names.includes('extra'),
    })),
  ]
  const offersMore = !entry.isDefined && !isUri(names)
  const ordered = known
    .filter(({ name, isUsual }) => names.includes(name) || (offersMore && isUsual))
    .map(({ name }) => name)
  return [...new Set([...ordered, ...names])].map((name) => {
    const field = known.find((one) => one.name === name)
    const keys = splitFieldPath(name)
    const isExtra = name.startsWith('extra.')
    return {
      name,
      label: field?.label ?? keys.slice(isExtra ? 1 : 0).join('.'),
      isExtra,
      isSecret: isSecretField(type, keys),
      isJson: (field?.kind ?? 'text') !== 'text',
      canGenerate: type !== '' && canGenerate(type, name, names),
    }
  })
}

/** Returns whether a connection is stored as a URI, in which case it cannot have other fields. */
export function isUri(names: readonly string[]): boolean {
  return names.includes('uri') || names.includes('conn_uri')
}
