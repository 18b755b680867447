/**
 * Represents an entry as a flat map of fields with dotted names, such as `extra.region`, whatever its format in Vault.
 * If the token may not read values, every field holds the placeholder `UNREAD`. The same code can therefore edit
 * entries with or without read permission.
 */
import { type JsonObject, providerOf, readStoredConnection, readStoredVariable } from '../../airflow/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { assembleData, fieldsOf, flattenData, type Hub, joinFieldPath, splitFieldPath } from '../../hub/index.ts'
import {
  canonicalJson,
  type Json,
  type Sensitive,
  sensitive,
  visible,
  withPlainNumbers,
} from '../../base/sensitive/index.ts'
import { readSecret, readSubkeys, type SecretData } from '../../vault/index.ts'
import { type Entry, isLive, type Kind, versionOf } from './entry.ts'
import type { Session } from './find.ts'
import { denied } from './refusals.ts'
import { WHOLE_URL } from '../../base/text/whole-url.ts'

export type Value = Sensitive<Json>
export type Values = ReadonlyMap<string, Value>
/** `undefined` removes the field. */
export type Changes = ReadonlyMap<string, Value | undefined>

/** A placeholder for a value that was not read. It is compared by identity and never written. */
export const UNREAD: Value = sensitive('unread')

export interface Content {
  readonly fields: Values
  /** The data as stored in Vault. Undefined if the token may not read it. */
  readonly data: SecretData | undefined
}

/**
 * Reads the entry's fields, or only their names if the token may not read values. Returns undefined if the entry has no
 * value in Vault.
 * @throws {CommandError | VaultError}
 */
export async function readContent(session: Session, entry: Entry): Promise<Content | undefined> {
  if (!isLive(entry.stored)) return undefined
  const { client, mount, signal } = session
  const read = await unlessDenied(() =>
    readSecret(client, mount, entry.path, { version: versionOf(entry), exactNumbers: true, signal }),
  )
  if (read !== 'hidden')
    return read.kind === 'found' ? { data: read.data, fields: fieldsOf(entry, read.data) } : undefined
  const names = await readNames(session, entry)
  if (names === 'hidden') throw await denied(session, entry, 'read')
  return names
}

export async function readNames(
  { client, mount, signal }: Session,
  { kind, path }: Pick<Entry, 'kind' | 'path'>,
): Promise<Content | 'hidden' | undefined> {
  const keys = await unlessDenied(() => readSubkeys(client, mount, path, signal))
  if (keys === undefined || keys === 'hidden') return keys
  return {
    data: undefined,
    fields: new Map([...flattenData(kind, sensitive(keys)).keys()].map((name) => [name, UNREAD])),
  }
}

/** A field may be an object, or a part of a JSON text. */
export function mayHaveField(fields: Values, field: string): boolean {
  if (fields.has(field) || (field === WHOLE_URL && fields.size > 0)) return true
  return [...fields.keys()].some((one) => `${one}.`.startsWith(`${field}.`) || field.startsWith(`${one}.`))
}

export function withChanges(fields: Values, changes: Changes): Values {
  return new Map(
    [...new Map([...fields, ...changes])].flatMap(([name, value]) =>
      value === undefined ? [] : [[name, value] as const],
    ),
  )
}

/** Returns the changes that remove the fields in `names` and set those in `fields`. */
export function replacing(names: Iterable<string>, fields: Values): Changes {
  return new Map([...[...names].map((name) => [name, undefined] as const), ...fields])
}

export function differences(before: Values, after: Values): Changes {
  return new Map([...replacing(before.keys(), after)].filter(([name, value]) => !isSame(before.get(name), value)))
}

export function isSame(a: Value | undefined, b: Value | undefined): boolean {
  if (a === undefined || b === undefined || a === UNREAD || b === UNREAD) return a === b
  return canonicalJson(a.reveal()) === canonicalJson(b.reveal())
}

/**
 * Returns the JSON merge patch from `before` to `after`. A mapping is removed entirely if all of its keys are removed.
 */
export function patchOf(before: Values, after: Values): SecretData {
  const tree = (names: readonly string[][], depth: number): JsonObject =>
    Object.fromEntries(
      names.map((keys) => {
        const name = joinFieldPath(keys.slice(0, depth + 1))
        const isMapping = [...after.keys()].some((other) => other.startsWith(`${name}.`))
        const below = names.filter((other) => other[depth] === keys[depth] && other.length > depth + 1)
        return [keys[depth], isMapping ? tree(below, depth + 1) : (after.get(name)?.reveal() ?? null)]
      }),
    )
  return sensitive(tree([...differences(before, after).keys()].map(splitFieldPath), 0))
}

/**
 * Returns why Airflow would fail to read the entry, or undefined if the entry is valid. If the values were not read
 * from Vault, only the field names are checked.
 */
export function lossOf(
  hub: Hub,
  { kind, id }: Pick<Entry, 'kind' | 'id'>,
  { data, fields }: Content,
): string | undefined {
  if (kind === 'secret') return undefined
  const stored = (data ?? withPlaceholders(kind, fields)).map((clear) => withPlainNumbers(clear) as JsonObject)
  const reading =
    kind === 'variable'
      ? readStoredVariable(stored)
      : readStoredConnection(id, stored, providerOf(hub.airflow.provider).generation)
  return reading.kind === 'lost' ? visible(reading.reason) : undefined
}

export function withPlaceholders(kind: Kind, fields: Values): SecretData {
  const standIn = (name: string): Value => sensitive(name === 'port' ? 1 : name === 'extra' ? '{}' : 'generic://')
  return assembleData(
    kind,
    new Map([...fields].map(([name, value]) => [name, value === UNREAD ? standIn(name) : value])),
  )
}
