/**
 * The shape of an `external` entry: its connection type, and the names and kinds of its fields. Pure.
 *
 * Invariant: a shape is committed to git, so it holds no value other than the type. It guides prompts, hints and test
 * placeholders, and never changes what a plan does.
 */
import { formOf, normalizeConnType } from '../airflow/index.ts'
import { findSecrets } from '../airflow/detect/index.ts'
import { looksRandom } from '../airflow/detect/randomness.ts'
import { exactNumberText, type Json, type Sensitive } from '../base/sensitive/index.ts'
import { splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Shape, ShapeField } from './hub.ts'

type Kind = DeclaredEntry['kind']

const STANDARD: readonly string[] = ['host', 'port', 'schema', 'login', 'password']
const EXTRA = 'extra.'
const MAX_NAME_LENGTH = 100

/** Checks whether an entry of this kind can have a field of this name in its shape. */
export function isShapeField(kind: Kind, name: string): boolean {
  return kind === 'secret' || STANDARD.includes(name) || name === 'extra' || name.startsWith(EXTRA)
}

/** Returns the key in `extra` that a connection's field stands for, or undefined for a standard field. */
export function extraKeyOf({ name }: Pick<ShapeField, 'name'>): string | undefined {
  return name.startsWith(EXTRA) ? name.slice(EXTRA.length) : undefined
}

/**
 * Returns the shape of an entry's fields. A value that was not read is undefined, and takes its kind from `known` or
 * from the type's form. A mapping in `extra` counts as one field, because its keys may be data.
 */
export function shapeOf(
  kind: Kind,
  type: string,
  values: ReadonlyMap<string, Sensitive<Json> | undefined>,
  known?: Shape,
): Shape | undefined {
  if (kind === 'variable') return undefined
  const fields = new Map<string, ShapeField>()
  for (const [path, value] of values) {
    const keys = splitFieldPath(path)
    const name = keys.slice(0, 2).join('.')
    const clear = keys.length > 2 ? {} : value?.reveal()
    if (clear === '' || clear === null || !isShapeField(kind, name) || keys.slice(0, 2).some(mayBeValue)) continue
    if (kind === 'connection' && keys.length === 1) {
      if (typeof clear !== 'object') fields.set(name, { name, kind: name === 'extra' ? 'object' : 'text' })
      continue
    }
    const assumed =
      known?.fields.find((one) => one.name === name) ?? formOf(type).extra.find((one) => one.name === keys[1])
    fields.set(name, { name, kind: clear === undefined ? (assumed?.kind ?? 'text') : kindOf(clear) })
  }
  const hasType = kind === 'connection' && /^[\w.+-]+$/.test(type) && !mayBeValue(type)
  if (!hasType && fields.size === 0) return undefined
  return { type: hasType ? normalizeConnType(type) : undefined, fields: sorted([...fields.values()]) }
}

/** A token can end up as a key, for example from the query of a URI. */
function mayBeValue(name: string): boolean {
  return name.length > MAX_NAME_LENGTH || looksRandom(name) || findSecrets('', name).length > 0
}

function kindOf(value: Json): ShapeField['kind'] {
  if (typeof value === 'string') return 'text'
  if (typeof value === 'boolean') return 'boolean'
  if (typeof value === 'number' || exactNumberText(value) !== undefined) return 'number'
  return Array.isArray(value) ? 'list' : 'object'
}

/** Checks whether `value` is of the field's kind. */
export function fitsField({ kind }: Pick<ShapeField, 'kind'>, value: Json): boolean {
  return value !== null && kindOf(value) === kind
}

function sorted(fields: readonly ShapeField[]): ShapeField[] {
  const rank = (name: string) => (STANDARD.includes(name) ? STANDARD.indexOf(name) : STANDARD.length)
  return fields.toSorted((a, b) => rank(a.name) - rank(b.name) || (a.name < b.name ? -1 : 1))
}

/**
 * Applies a change of one stored entry to the recorded shape. Only the difference counts, because other environments
 * and teammates share the record. A local stand-in of another type, such as SQLite for Postgres, changes nothing.
 */
export function changedShape(recorded: Shape, before: Shape | undefined, after: Shape | undefined): Shape {
  if (hasOtherType(recorded, before)) return recorded
  const kindIn = (shape: Shape | undefined, name: string) => shape?.fields.find((one) => one.name === name)?.kind
  const isChanged = ({ name }: ShapeField) => kindIn(before, name) !== kindIn(after, name)
  const kept = recorded.fields.filter((one) => !isChanged(one))
  const added = after?.fields.filter(isChanged) ?? []
  return { type: after?.type ?? recorded.type, fields: added.length === 0 ? kept : sorted([...kept, ...added]) }
}

export function hasOtherType({ type }: Shape, other: Shape | undefined): boolean {
  return type !== undefined && (other?.type ?? type) !== type
}
