/**
 * A change record says who wrote or deleted a version, with which command, and which fields changed. The writer stores
 * the record in the entry's custom metadata, so the record is self-reported and unverified. Pure.
 *
 * Invariant: each record contains a version number and that version's Vault timestamp. The record applies to a version
 * only if both the number and the timestamp match. A record may be lost or misplaced, because custom metadata has no
 * check-and-set and other programs copy the metadata. Even then, the record is never attributed to a different write.
 */
import { splitFieldPath } from '../field-path.ts'
import { CHANGE_PREFIX, type CustomMetadata, isChangeRecord } from './marks.ts'
import { MAX_METADATA_KEYS, MAX_METADATA_VALUE_BYTES } from './metadata-limits.ts'
import { WHOLE_URL } from '../../base/text/whole-url.ts'

const FORMAT = 1

/**
 * The number of metadata keys that record who wrote each version. Ten keys cover Vault's default `max_versions`. The
 * keys are reused: version N uses key `N % SLOTS`.
 */
const SLOTS = 10

/**
 * Change records are dropped to keep an entry within this number of metadata keys. Vault allows more keys, but the rest
 * are reserved for other marks and for users.
 */
const MAX_KEYS_WITH_RECORDS = MAX_METADATA_KEYS - 20

const MAX_NAME_LENGTH = 80

/** The author keys in priority order. If a record is too long, later keys are dropped first. */
const AUTHOR_KEYS = ['via', 'role', 'person', 'token', 'pipeline', 'actor', 'run', 'user', 'machine'] as const

/** Who made a change. `via` is `ui`, `library` or a command such as `set`. docs/reference/entries.md#history describes the other keys. */
export type Author = { readonly [Key in (typeof AUTHOR_KEYS)[number]]?: string | undefined }

export interface ChangeRecord extends Author {
  /** The names of the changed fields. Absent for a deletion, or if the previous value was unknown. */
  readonly fields?: readonly string[]
  /** The number of changed fields whose names did not fit in the record. */
  readonly moreFields?: number
  /** If this version was copied from another path or environment: who first wrote the value, and when. */
  readonly origin?: Origin
}

/**
 * The origin of a copied value. Contains the time and author that Vault recorded when the value was first written, and
 * any details that Plenum recorded about that write.
 */
export interface Origin extends Omit<ChangeRecord, 'origin'> {
  /** Unix ms. */
  readonly at: number
  /** The display name of the writer's token. */
  readonly by?: string | undefined
}

/** A version as Vault lists it. */
interface Write extends Pick<Origin, 'at' | 'by'> {
  readonly version: number
}

/** The time in the record of a deletion that Vault has not confirmed yet. It matches no version in `plenum history`. */
export const UNCONFIRMED = 0

export interface ChangeEvent {
  readonly action: 'write' | 'delete'
  readonly version: number
  /** The version's `created_time` or `deletion_time`, in Unix ms. */
  readonly at: number
}

/**
 * Builds the custom metadata key and value that record a change. Details that do not fit are omitted, starting with
 * field names.
 */
export function changeRecord(
  event: ChangeEvent,
  author: Author,
  fields?: readonly string[],
  origin?: Origin,
): CustomMetadata {
  let record: { readonly origin?: object } & Record<string, unknown> = {
    v: FORMAT,
    version: event.version,
    at: event.at,
  }
  const add = (more: object): boolean => {
    const fits = asciiJson({ ...record, ...more }).length <= MAX_METADATA_VALUE_BYTES
    if (fits) record = { ...record, ...more }
    return fits
  }
  const addToOrigin = (more: object): boolean => add({ origin: { ...record.origin, ...more } })
  add(listing({ fields }, 0))
  if (origin !== undefined) addToOrigin({ at: origin.at, ...listing(origin, 0) })
  for (const key of ['by', ...AUTHOR_KEYS] as const) {
    if (key !== 'by' && author[key]) add({ [key]: printable(author[key]) })
    if (origin?.[key]) addToOrigin({ [key]: printable(origin[key]) })
  }
  for (const [names, addTo] of [[origin ?? {}, addToOrigin] as const, [{ fields }, add] as const])
    for (let count = 1; count <= (names.fields?.length ?? 0) && addTo(listing(names, count));) count += 1
  return { [keyOf(event)]: asciiJson(record) }
}

function listing(
  all: { readonly fields?: readonly string[] | undefined; readonly moreFields?: number },
  count: number,
) {
  const { fields, moreFields = 0 } = all
  return {
    fields: fields?.slice(0, count).map(printable),
    moreFields: (fields?.length ?? 0) + moreFields - count || undefined,
  }
}

/**
 * Reads the change record for a write or deletion from the entry's custom metadata. Returns undefined if the record is
 * missing or its format is unsupported. The record is untrusted: anyone who can change the entry may have written it.
 */
export function readChangeRecord(marks: CustomMetadata, event: ChangeEvent): ChangeRecord | undefined {
  const stored = parse(marks[keyOf(event)])
  if (stored['v'] !== FORMAT || stored['version'] !== event.version || stored['at'] !== event.at) return undefined
  return checkedRecord(stored, event)
}

/** Sanitizes a stored record: keeps only the known keys and makes their values printable. */
export function checkedRecord(stored: Readonly<Record<string, unknown>>, event: ChangeEvent): ChangeRecord {
  const origin: Readonly<Record<string, unknown>> = { ...(stored['origin'] as object) }
  const { at, by } = origin
  if (typeof at !== 'number' || at < 0 || event.action !== 'write') return recordIn(stored)
  // If the source server's clock is ahead, the original write can appear to be later than the copy. Use the time of the
  // copy in that case.
  const first = { at: Math.min(at, event.at), ...(isName(by) ? { by: printable(by) } : {}) }
  return { ...recordIn(stored), origin: { ...recordIn(origin), ...first } }
}

function recordIn(stored: Readonly<Record<string, unknown>>): ChangeRecord {
  const { fields, moreFields } = stored
  // A plain loop, for speed: the web UI parses thousands of records when it opens the list of entries.
  const record: { -readonly [Key in keyof ChangeRecord]: ChangeRecord[Key] } = {}
  for (const key of AUTHOR_KEYS) {
    const name = stored[key]
    if (isName(name)) record[key] = printable(name)
  }
  if (Array.isArray(fields)) record.fields = fields.filter(isName).map(printable)
  if (typeof moreFields === 'number' && moreFields > 0) record.moreFields = moreFields
  return record
}

/**
 * Returns who first wrote this version's value and when, so that a copy of the value can record its origin. If this
 * version is itself a copy, its existing origin is returned.
 */
export function originOf(
  { marks, writes }: { readonly marks: CustomMetadata; readonly writes: readonly Write[] },
  version: number,
): Origin | undefined {
  const write = writes.find((one) => one.version === version)
  if (write === undefined) return undefined
  const record = readChangeRecord(marks, { action: 'write', ...write })
  return record?.origin ?? { ...record, at: write.at, by: write.by }
}

/** For a copied value, returns the change record of the original write, if there is one. */
export function recordOfOrigin(origin: Origin): ChangeRecord | undefined {
  return origin.via === undefined ? undefined : recordIn({ ...origin })
}

export function withoutRecords(marks: CustomMetadata): CustomMetadata {
  return Object.fromEntries(Object.entries(marks).filter(([key]) => !isChangeRecord(key)))
}

/**
 * Replaces the change records in the custom metadata `marks` with those in `source`. If they do not all fit, the newest
 * records are kept.
 */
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
  return /^[ -~]*$/.test(short) ? short : short.replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, '?')
}

/**
 * Serializes a record as ASCII-only JSON, because Vault rejects characters that its Unicode tables do not list as
 * printable.
 */
function asciiJson(record: object): string {
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(record).replaceAll(/[^ -~]/g, escaped)
}

export function mayHaveChanged(record: ChangeRecord | undefined, field: string): boolean {
  if (record?.fields === undefined || record.moreFields !== undefined || field === WHOLE_URL) return true
  const keys = splitFieldPath(field)
  // A record shortens long names, and does not list the fields inside a URI.
  return record.fields.some(
    (name) => /^(?:conn_)?uri$|\.\.\.$|\?/.test(name) || splitFieldPath(name).every((key, at) => key === keys[at]),
  )
}
