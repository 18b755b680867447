/**
 * Builds an entry's data just before the write, and discards it afterwards. Each value is a literal, is kept from the
 * current version or recovered from an earlier one, is generated, is entered at a prompt, or is copied from another entry.
 */
import { assembleData, type DeclaredEntry, type ResolvedEntry, type ResolvedField } from '../../hub/index.ts'
import type { EntryKind } from '../plan/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type SecretData, type VaultClient } from '../../vault/index.ts'
import { ApplyError } from './errors.ts'
import { generateFernetKey, generateValue } from './generate.ts'
import type { EntryFolder } from './locate.ts'
import { sourceField } from './source.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'

export interface ValueSources {
  readonly client: VaultClient
  readonly mount: string
  readonly places: readonly EntryFolder[]
  readonly random: (bytes: number) => Buffer
}

interface AvailableValues {
  /** The entry's current fields in Vault, from the version that the write replaces. */
  readonly present: ReadonlyMap<string, Sensitive<Json>>
  /** Recovered values and answers to `prompt`, by field. */
  readonly answers: ReadonlyMap<string, Sensitive<Json>>
}

/** Builds the data to write for an entry. Throws ApplyError, or a VaultError if a source entry cannot be read. */
export async function entryData(
  { entry, fields }: ResolvedEntry,
  given: AvailableValues,
  sources: ValueSources,
  undeclared: readonly string[] = [],
): Promise<SecretData> {
  const values = new Map<string, Sensitive<Json>>()
  for (const [name, field] of fields) values.set(name, await fieldValue(entry, name, field, given, sources))
  for (const name of [...fieldsKeptByRule(entry), ...undeclared]) {
    const kept = given.present.get(name) ?? given.answers.get(name)
    if (kept !== undefined) values.set(name, kept)
  }
  return assembleData(entry.kind, values)
}

async function fieldValue(
  { kind, isFernetKey }: DeclaredEntry,
  name: string,
  field: ResolvedField,
  { present, answers }: AvailableValues,
  sources: ValueSources,
): Promise<Sensitive<Json>> {
  if (field.kind === 'value') return field.value
  if (field.kind === 'vault') return readSource(kind, name, field, sources)
  const kept = present.get(name) ?? answers.get(name)
  if (kept !== undefined) return kept
  if (field.make.kind === 'generate')
    return isFernetKey === true && name === 'value'
      ? generateFernetKey(sources.random)
      : generateValue(field.make, sources.random)
  throw new ApplyError(
    'apply-no-prompt',
    `${name} must be entered at a prompt, but Plenum cannot prompt in this session`,
  )
}

async function readSource(
  kind: EntryKind,
  name: string,
  { path, field }: { readonly path: string; readonly field: string },
  { client, mount, places }: ValueSources,
): Promise<Sensitive<Json>> {
  const read = await readSecret(client, mount, path)
  const value = read.kind === 'found' ? sourceField(places, path, read.data, field) : undefined
  if (value === undefined) {
    const text = `${name} is copied from field ${field} of ${path}, but that field does not exist in Vault: create it first`
    throw new ApplyError('apply-no-source', text)
  }
  if (!isUsable(kind, name, value.reveal())) {
    const text = `${name} is copied from field ${field} of ${path}, but Airflow cannot use that value as ${name}`
    throw new ApplyError('apply-source-type', text)
  }
  return value
}

/**
 * Checks whether `value` is valid for the field. Airflow requires strings in connection fields, and a number for the
 * port. Variables and `extra` keys accept any JSON.
 */
function isUsable(kind: EntryKind, name: string, value: Json): boolean {
  if (kind !== 'connection' || name.startsWith('extra.')) return true
  if (name === 'port') return typeof value === 'number' || (typeof value === 'string' && /^\d{1,5}$/.test(value.trim()))
  return typeof value === 'string'
}
