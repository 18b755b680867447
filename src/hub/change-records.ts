/**
 * Change records: who wrote or deleted a version, with which command, and the names of the fields that changed. The
 * writer stores them in the entry's custom metadata, so they are a report and no proof. Pure.
 *
 * Invariant: a record counts only for the version with its number and its time by Vault's clock. Custom metadata has no
 * check-and-set, and other programs copy it, so a record may be lost or misplaced, but never describes another write.
 */
import { CHANGE_PREFIX, type CustomMetadata, isChangeRecord } from './marks.ts'
import { MAX_METADATA_KEYS, MAX_METADATA_VALUE_BYTES } from './metadata-limits.ts'

const FORMAT = 1

/** Version N uses the key N modulo this, so the number of keys is fixed. It is Vault's default `max_versions`. */
const SLOTS = 10

/** Records give way before an entry has more keys than this. The rest stays free for sync's claims and users' keys. */
const MAX_KEYS_WITH_RECORDS = MAX_METADATA_KEYS - 20

const MAX_NAME_LENGTH = 80

/** In the order in which they are kept if a record is too long. */
const AUTHOR_KEYS = ['via', 'role', 'person', 'token', 'pipeline', 'actor', 'run', 'user', 'machine'] as const

/** `via` is a command such as `set`, or `ui` or `library`. docs/history.md describes the others. */
export type Author = { readonly [Key in (typeof AUTHOR_KEYS)[number]]?: string | undefined }

export interface ChangeRecord extends Author {
  /** Missing for a deletion, and where the previous value was not known. */
  readonly fields?: readonly string[]
  /** How many more names did not fit. */
  readonly moreFields?: number
}

export interface ChangeEvent {
  readonly action: 'write' | 'delete'
  readonly version: number
  /** The version's `created_time` or `deletion_time`, in Unix ms. */
  readonly at: number
}

/** The key and value to add to the custom metadata. */
export function changeRecord(event: ChangeEvent, author: Author, fields?: readonly string[]): CustomMetadata {
  let record: object = { v: FORMAT, version: event.version, at: event.at }
  const add = (more: object): boolean => {
    const fits = asciiJson({ ...record, ...more }).length <= MAX_METADATA_VALUE_BYTES
    if (fits) record = { ...record, ...more }
    return fits
  }
  const listing = (count: number) => ({
    fields: fields?.slice(0, count).map(printable),
    moreFields: (fields?.length ?? 0) - count || undefined,
  })
  add(listing(0))
  for (const key of AUTHOR_KEYS) if (author[key]) add({ [key]: printable(author[key]) })
  for (let count = 1; count <= (fields?.length ?? 0) && add(listing(count)); ) count += 1
  return { [keyOf(event)]: asciiJson(record) }
}

/** Undefined if the event has no record in a known format. Anyone who may change the entry may have written the text. */
export function readChangeRecord(marks: CustomMetadata, event: ChangeEvent): ChangeRecord | undefined {
  const stored = parse(marks[keyOf(event)])
  const { v, version, at, fields, moreFields } = stored
  if (v !== FORMAT || version !== event.version || at !== event.at) return undefined
  const names = AUTHOR_KEYS.flatMap((key) => (isName(stored[key]) ? [[key, printable(stored[key])]] : []))
  return {
    ...Object.fromEntries(names),
    ...(Array.isArray(fields) ? { fields: fields.filter(isName).map(printable) } : {}),
    ...(typeof moreFields === 'number' && moreFields > 0 ? { moreFields } : {}),
  }
}

export function withoutRecords(marks: CustomMetadata): CustomMetadata {
  return Object.fromEntries(Object.entries(marks).filter(([key]) => !isChangeRecord(key)))
}

/** Replaces the records of `marks` with those of `source`: as many of the newest as there is room for. */
export function withRecordsOf(marks: CustomMetadata, source: CustomMetadata): CustomMetadata {
  const others = Object.entries(withoutRecords(marks))
  const timeOf = (text: string): number => Number(parse(text)['at']) || 0
  const records = Object.entries(source)
    .filter(([key]) => isChangeRecord(key))
    .sort(([, a], [, b]) => timeOf(b) - timeOf(a))
  return Object.fromEntries([...others, ...records.slice(0, Math.max(0, MAX_KEYS_WITH_RECORDS - others.length))])
}

function keyOf({ action, version }: ChangeEvent): string {
  return `${CHANGE_PREFIX}${action === 'delete' ? 'deleted' : version % SLOTS}`
}

function parse(text = '{}'): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    if (error instanceof SyntaxError) return {}
    throw error
  }
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && value !== ''
}

function printable(name: string): string {
  const short = name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH - 3)}...` : name
  return short.replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, '?')
}

/** Vault refuses characters that its own Unicode tables do not list as printable, so only ASCII is always safe. */
function asciiJson(record: object): string {
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(record).replaceAll(/[^ -~]/g, escaped)
}
