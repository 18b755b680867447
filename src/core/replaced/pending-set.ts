/**
 * The mark on an entry whose fields `plenum set` changed in one checkout's files and in Vault. Other checkouts, such as
 * a pipeline's, may not have that change yet, and would undo it.
 *
 *   plenum-set: {"host":"3fa91c07"}            set in the checkout 3fa91c07
 *   plenum-set: {"host":"3fa91c07 applied"}    that checkout has applied it since, and may change it again
 *
 * The first apply from another checkout that has the change removes the mark. It holds names, and nothing of a value.
 */
import { createHash } from 'node:crypto'
import { hostname } from 'node:os'
import { isJsonObject, parseJsonText } from '../../airflow/index.ts'
import type { CustomMetadata, Hub } from '../../hub/index.ts'
import { PENDING_SET } from '../../hub/marks.ts'

/** Stands for all fields where their names do not fit: Vault takes 512 printable bytes. */
const ALL = '*'
const FITS = /^[ -~]{1,512}$/

export function checkoutId({ folder }: Pick<Hub, 'folder'>): string {
  return createHash('sha256').update(`${hostname()}\0${folder}`).digest('hex').slice(0, 8)
}

export function withPendingSet(marks: CustomMetadata, fields: readonly string[], checkout: string): CustomMetadata {
  const next = withFields(marks, [...fieldsIn(marks), ...fields.map((field) => [field, checkout] as const)])
  return FITS.test(next[PENDING_SET] ?? ALL) ? next : withFields(marks, [[ALL, checkout]])
}

/** Whether the files of this checkout may still lack the change of a field. */
export function pendingFields(marks: CustomMetadata, checkout: string): (field: string) => boolean {
  const fields = new Map(fieldsIn(marks).filter(([, state]) => state !== applied(checkout)))
  return (field) => fields.has(field) || fields.has(ALL)
}

/** The marks after an apply has made Vault equal to the files of this checkout. It changed the fields `written`. */
export function settledSet(marks: CustomMetadata, checkout: string, written: readonly string[]): CustomMetadata {
  const own = fieldsIn(marks).filter(([field, state]) => state.startsWith(checkout) && !written.includes(field))
  const next = withFields(
    marks,
    own.map(([field]) => [field, applied(checkout)]),
  )
  return FITS.test(next[PENDING_SET] ?? ALL) ? next : withFields(marks, [[ALL, applied(checkout)]])
}

function applied(checkout: string): string {
  return `${checkout} applied`
}

function fieldsIn(marks: CustomMetadata): (readonly [field: string, state: string])[] {
  const parsed = parseJsonText(marks[PENDING_SET] ?? '')?.value
  if (!isJsonObject(parsed)) return []
  return Object.entries(parsed).flatMap(([field, state]) =>
    typeof state === 'string' ? [[field, state] as const] : [],
  )
}

function withFields(marks: CustomMetadata, fields: readonly (readonly [string, string])[]): CustomMetadata {
  const { [PENDING_SET]: _, ...rest } = marks
  return fields.length === 0 ? rest : { ...rest, [PENDING_SET]: JSON.stringify(Object.fromEntries(fields)) }
}
