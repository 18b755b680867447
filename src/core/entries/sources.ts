/**
 * Writes a declared entry's new values to their sources, so that the next apply agrees with Vault.
 *
 * | the field is         | its new value goes to                                                      |
 * |----------------------|----------------------------------------------------------------------------|
 * | a literal, or new    | plenum.yaml if it is plain; else only Vault, and the file gets a `prompt`  |
 * | `env`                | a file in `env_files`                                                      |
 * | `generate`, `prompt` | only Vault                                                                 |
 * | `file`, `vault`      | nowhere: the change is rejected                                            |
 *
 * If the environment overrides a field, the override is changed.
 *
 * Invariant: the edited files are parsed again and must yield exactly the new values.
 */
import { formatConnectionUri, isJsonObject, parseConnectionJson, parseJsonText } from '../../airflow/index.ts'
import {
  assembleData,
  decidingPath,
  type DeclaredEntry,
  type Hub,
  isOverridden,
  joinFieldPath,
  type ResolvedField,
  resolveEntry,
  setValue,
  textOf,
  URI_FIELD,
  valuePath,
  writtenAt,
} from '../../hub/index.ts'
import { type Json, visible, withPlainNumbers } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { type Changes, isSame, type Value, withChanges } from './content.ts'
import { declaredEntry, type Entry, titleOf } from './entry.ts'
import { assignVariable, isUnignoredByGit } from './env-files.ts'
import { type FileEdits, notEditable } from './file-edits.ts'
import { mayPublish } from './secrecy.ts'
import { sourceOf } from './summary.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'
import { resolveOneField } from '../../hub/resolve.ts'
import { entriesWithId } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface SourceChange {
  readonly open: OpenHub
  readonly edits: FileEdits
  readonly declared: DeclaredEntry
  /** The type of a connection. */
  readonly type: string
  /** Collects notes to show to the user. */
  readonly notes: string[]
}

/**
 * Writes each changed field to its source, such as plenum.yaml or an env file. Returns a description of each source,
 * keyed by field name.
 * @throws {CommandError | ProblemsError}
 */
export function changeSources(change: SourceChange, changes: Changes): Map<string, string> {
  const { open, edits, declared } = change
  if (open.visitor !== undefined) return requireVaultOnly(open, declared, changes)
  const due = [...changes].filter(([field, value]) => !agrees(open, declared, field, value))
  // Apply removals first, because a new field may be nested under a removed one.
  due.sort(([, a], [, b]) => Number(a !== undefined) - Number(b !== undefined))
  const inUri = new Map(due.filter(([field]) => definingField(declared, field) !== field))
  const uriPlace = inUri.size === 0 ? '' : changeUri(change, inUri)
  const places = new Map(
    due.map(([field, value]) => {
      const isPublic = value === undefined || mayPublish(declaredEntry(declared, undefined), change.type, field, value)
      return [field, inUri.has(field) ? uriPlace : changeSource(change, field, value, isPublic)]
    }),
  )
  const after = edits.result()
  const now = declarationIn(after, declared)
  const wrong = [...changes].find(([field, value]) => now === undefined || !agrees(after, now, field, value))
  if (wrong !== undefined || String(now?.sharedWith) !== String(declared.sharedWith))
    throw notEditable(
      edits.paths[0] ?? declared.at.file,
      `after the edit, ${visible(wrong?.[0] ?? 'the entry')} would not have the value you entered`,
    )
  return places
}

/** Whether a field's value is kept only in Vault, so that a change of it edits no file. */
export function isVaultOnly(declared: DeclaredEntry | undefined, field: string): boolean {
  const kind = declared?.fields.get(field)?.kind
  return declared?.external !== false || kind === 'generate' || kind === 'prompt'
}

/** A visitor neither writes to this machine's files nor learns whether a value matches them. */
function requireVaultOnly({ hub }: OpenHub, declared: DeclaredEntry, changes: Changes): Map<string, string> {
  const [field] = [...changes].find(([name, value]) => value === undefined || !isVaultOnly(declared, name)) ?? []
  if (field === undefined) return new Map()
  const source = declared.fields.has(definingField(declared, field))
    ? sourceOf(hub, declaredEntry(declared, undefined), field)
    : 'plenum.yaml'
  throw new CommandError('entry-decided-elsewhere', `${visible(field)} of ${titleOf(declared)} comes from ${source}`, {
    hint: `in the hub's repository, use ${plenum('set')} or ${plenum('restore')}`,
  })
}

export function declarationIn({ hub }: OpenHub, { kind, id }: Pick<Entry, 'kind' | 'id'>): DeclaredEntry | undefined {
  return entriesWithId(hub, id).find((one) => one.kind === kind)
}

/**
 * Checks whether `value` matches the field's declaration, meaning that an apply would not change it. Pass `undefined`
 * for an absent field.
 */
export function agrees(open: OpenHub, declared: DeclaredEntry, field: string, value: Value | undefined): boolean {
  if (fieldsKeptByRule(declared).includes(field)) return true
  const resolved = resolveOne(open, declared, field)
  const wanted = resolved?.get(field)
  if (wanted === undefined) return resolved !== undefined && value === undefined
  return wanted.kind === 'value' ? isSame(wanted.value, value) : wanted.kind === 'keep' && value !== undefined
}

/**
 * Resolves only the reference that defines `field`. A broken reference returns undefined instead of throwing, so that
 * the user can still set the field.
 */
export function resolveOne(
  open: OpenHub,
  declared: DeclaredEntry,
  field: string,
): ReadonlyMap<string, ResolvedField> | undefined {
  return resolveOneField(open, declared, definingField(declared, field))
}

/** Returns the YAML key path from the root of the file to the field's value. */
export function fieldKeys(hub: Hub, text: string, declared: DeclaredEntry, field: string): string[] {
  const { keys } = decidingPath(hub, declared, field)
  return [...keys, ...valuePath(declared, writtenAt(text, keys) ?? null, field)]
}

function definingField({ kind, fields }: DeclaredEntry, field: string): string {
  return kind === 'connection' && fields.has(URI_FIELD) && field !== 'description' ? URI_FIELD : field
}

function changeUri(change: SourceChange, changes: Changes): string {
  const { open, declared, type } = change
  const resolved = resolveOne(open, declared, URI_FIELD) ?? resolveEntry(declared, open).fields
  const before = [...resolved].flatMap(([name, one]) => (one.kind === 'value' ? [[name, one.value] as const] : []))
  const fields = withChanges(new Map(before), changes)
  const isLiteral = declared.fields.get(URI_FIELD)?.kind === 'literal'
  // The other parts of a literal are in the file already.
  const isPublic = [...fields].every(
    ([name, value]) =>
      (isLiteral && !changes.has(name)) || mayPublish(declaredEntry(declared, undefined), type, name, value),
  )
  if (!isPublic && isLiteral)
    throw notEditable(declared.at.file, 'this value may be a secret, so change the literal uri to `uri: { env: NAME }`')
  const uri = formatConnectionUri(parseConnectionJson(declared.id, textOf(assembleData('connection', fields))))
  return changeSource(change, URI_FIELD, uri, isPublic)
}

function changeSource(
  { open, edits, declared, notes }: SourceChange,
  field: string,
  value: Value | undefined,
  isPublic: boolean,
): string {
  const reference = declared.fields.get(field)
  if (value !== undefined && reference?.kind === 'env') {
    const file = assignVariable(open, edits, reference.name, textOf(value), !isPublic)
    if (!isPublic && isUnignoredByGit(file, open.env.all()))
      notes.push(`git does not ignore ${shown(file)}: add it to .gitignore`)
    return `${reference.name} in ${shown(file)}`
  }
  if (value !== undefined && (reference?.kind === 'file' || reference?.kind === 'vault')) {
    const source = sourceOf(open.hub, declaredEntry(declared, undefined), field)
    throw new CommandError('entry-decided-elsewhere', `${field} of ${titleOf(declared)} comes from ${source}`, {
      hint: `change the value at its source, then run ${plenum('apply')}`,
    })
  }
  const { file, keys: entryKeys } = decidingPath(open.hub, declared, field)
  edits.edit(file, (text) => {
    const keys = fieldKeys(open.hub, text, declared, field)
    if (value !== undefined && isPublic) return setValue(text, keys, literalOf(declared, value, writtenAt(text, keys)))
    const outer = keys.at(-1) === 'literal' ? keys.slice(0, -1) : keys
    return value === undefined
      ? without(text, outer, entryKeys.length, declared)
      : setValue(text, outer, { prompt: `${field} of ${declared.id}` })
  })
  const place = isOverridden(declared, field) ? `${shown(file)} (overrides of ${open.environment})` : shown(file)
  return isPublic ? place : `Vault only (${place} gets { prompt: … })`
}

/**
 * Returns the value to write to YAML. A variable that was written as a YAML number or mapping keeps that form, provided
 * that it converts back to exactly the string that the user entered.
 */
function literalOf({ kind }: DeclaredEntry, value: Value, old: Json | undefined): Json {
  const clear = withPlainNumbers(value.reveal())
  if (kind !== 'variable' || typeof old === 'string' || typeof clear !== 'string') return clear
  const parsed = parseJsonText(clear)?.value ?? clear
  return typeof parsed === typeof old && JSON.stringify(parsed) === clear ? parsed : clear
}

/** Removes the key, and any mappings inside the entry that become empty as a result. */
function without(text: string, keys: readonly string[], entryDepth: number, declared: DeclaredEntry): string {
  // Set the override to null instead of deleting it. Without an override, the field would fall back to the value in the
  // project's declaration.
  if (declared.override?.parts?.get(joinFieldPath(keys.slice(entryDepth))) === true) return setValue(text, keys, null)
  const above = keys.slice(0, -1)
  const around = writtenAt(text, above)
  const isLast = above.length > entryDepth && isJsonObject(around) && Object.keys(around).length === 1
  return isLast ? without(text, above, entryDepth, declared) : setValue(text, keys, undefined)
}
