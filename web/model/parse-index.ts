/**
 * Validates a project's index. The index is a summary of the project's entries, stored in Vault. Pure.
 *
 * With `teams: apart`, each team writes its own index, so the content is untrusted. The project's own entries must be
 * in the project's folders. Entries shared with the project must be either in those folders or in the folder that all
 * teams can read.
 */
import { fieldsIn, parseRecord } from '../../src/base/json/record.ts'
import type { Catalog } from '../../src/hub/formats/catalog-format.ts'
import { checkedRecord } from '../../src/hub/formats/change-records.ts'
import { checkedSummary } from '../../src/hub/connection-summary.ts'
import type {
  ComputedUses,
  EntryIndex,
  IndexedEntry,
  IndexedNeed,
  IndexedRotation,
  IndexedUse,
  IndexedVersion,
  RotationState,
  SharedEntry,
} from '../../src/hub/formats/entry-index.ts'
import { objectPath, SHARED } from '../../src/hub/layout.ts'
import { ROTATION_METHODS } from '../../src/hub/rotation-methods.ts'
import { type Entry, entryIn, folderOf, KINDS, nameProblem } from './entry.ts'

const MAX_PARTS = 100
/** The latest timestamp that a `Date` formats with a four-digit year. */
const MAX_TIME = 253_402_300_799_000

type Fields = Readonly<Record<string, unknown>>

export type IndexPart = Pick<
  EntryIndex,
  'at' | 'changesSeen' | 'usesAt' | 'unreadFiles' | 'computed' | 'missing' | 'parts' | 'entries' | 'copies' | 'shared'
>

/**
 * Parses one part of an index, or returns undefined if it is corrupt. Skips rows that are invalid or outside the
 * folders of `catalog`.
 */
export function parseIndexPart(json: string, catalog: Catalog, now: number): IndexPart | undefined {
  const { format, at, changesSeen, usesAt, unreadFiles, computed, missing, parts, entries, copies, shared } =
    parseRecord(json) ?? {}
  const isValid =
    format === 1 &&
    isWholeNumber(at) &&
    isWholeNumber(changesSeen) &&
    (usesAt === null || isWholeNumber(usesAt)) &&
    isWholeNumber(parts) &&
    parts >= 1 &&
    parts <= MAX_PARTS &&
    Array.isArray(entries) &&
    Array.isArray(copies)
  if (!isValid) return undefined
  const rows = entries.flatMap((row) => rowOf(fieldsIn(row), catalog, now) ?? [])
  const times = { at: Math.min(at, now), usesAt: usesAt && Math.min(usesAt, now) }
  return {
    ...times,
    changesSeen,
    unreadFiles: isWholeNumber(unreadFiles) ? unreadFiles : undefined,
    computed: {
      connection: computedOf(fieldsIn(computed)['connection']),
      variable: computedOf(fieldsIn(computed)['variable']),
    },
    missing: missingOf(fieldsIn(missing)),
    parts,
    entries: rows,
    copies: copies.flatMap((path) => entryAt(catalog, path)?.path ?? []),
    shared: (Array.isArray(shared) ? shared : []).flatMap((row) => sharedRowOf(fieldsIn(row), catalog, now) ?? []),
  }
}

/**
 * Returns the entry at `path`, or undefined if the path is outside this project's folders or cannot be used in a
 * request.
 */
export function entryAt(catalog: Catalog, path: unknown): Entry | undefined {
  if (typeof path !== 'string' || path.length > 1024 || /\/\.{0,2}(?:\/|$)|\p{C}/u.test(path)) return undefined
  for (const kind of KINDS) {
    const folder = `${folderOf(catalog, kind)}/`
    if (path.startsWith(folder)) return entryIn(catalog, kind, path.slice(folder.length))
  }
  return undefined
}

function sharedRowOf(
  { kind, id, path, newest, sharedBy, checkedAt }: Fields,
  catalog: Catalog,
  now: number,
): SharedEntry | undefined {
  const owner = textOf(sharedBy)
  if (!isOneOf(kind, ['connection', 'variable']) || typeof id !== 'string' || owner === undefined) return undefined
  if (!isWholeNumber(checkedAt)) return undefined
  const own = entryAt(catalog, entryIn(catalog, kind, id).path)?.path
  const allowed = own && [own, objectPath(catalog.vault, kind, id, SHARED)].find((one) => one === path)
  return allowed
    ? {
        kind,
        id,
        path: allowed,
        sharedBy: owner,
        checkedAt: Math.min(checkedAt, now),
        newest: versionOf(fieldsIn(newest), now),
      }
    : undefined
}

function rowOf(
  { path, newest, staleCopies, rotation, uses = [], useTotals, isNeeded, envUses }: Fields,
  catalog: Catalog,
  now: number,
): IndexedEntry | undefined {
  const entry = entryAt(catalog, path)
  if (entry === undefined || !Array.isArray(uses)) return undefined
  const row = {
    kind: entry.kind,
    id: entry.id,
    path: entry.path,
    newest: newest === undefined ? undefined : versionOf(fieldsIn(newest), now),
    staleCopies: Array.isArray(staleCopies) ? staleCopies.filter((one) => typeof one === 'string') : undefined,
    rotation: rotation === undefined ? undefined : rotationOf(fieldsIn(rotation)),
    uses: usesOf(uses),
    useTotals: totalsOf(fieldsIn(useTotals)),
    isNeeded: isNeeded === true || undefined,
    envUses: Array.isArray(envUses) ? envUses.flatMap((one) => envUsesOf(fieldsIn(one))) : undefined,
  }
  // Drop the whole row if any field is invalid. Dropping only that field would mislead, because a missing field means
  // "no value", "no rotation" or "unused".
  const isComplete =
    (newest === undefined || row.newest) && (rotation === undefined || row.rotation) && row.uses.length === uses.length
  return isComplete ? row : undefined
}

function envUsesOf({ name, uses = [], useTotals }: Fields): NonNullable<IndexedEntry['envUses']> {
  if (typeof name !== 'string' || !Array.isArray(uses)) return []
  return [{ name, uses: usesOf(uses), useTotals: totalsOf(fieldsIn(useTotals)) }]
}

function versionOf(fields: Fields, now: number): IndexedVersion | undefined {
  const { version, at, state, expiresAt, by, record, isMarked, connection, loss } = fields
  if (!isWholeNumber(version) || !isWholeNumber(at) || !isOneOf(state, ['there', 'deleted', 'destroyed']))
    return undefined
  return {
    version,
    at,
    state: state === 'there' && isWholeNumber(expiresAt) && expiresAt <= now ? 'deleted' : state,
    by: textOf(by),
    record: record ? checkedRecord(fieldsIn(record), { action: 'write', version, at }) : undefined,
    isMarked: isMarked === true,
    connection: connection ? checkedSummary(fieldsIn(connection)) : undefined,
    loss: loss === null ? null : textOf(loss),
  }
}

function rotationOf({ by, field, everyMs, state }: Fields): IndexedRotation | undefined {
  if (!isOneOf(by, ROTATION_METHODS)) return undefined
  return {
    by,
    field: textOf(field) ?? '',
    everyMs: isWholeNumber(everyMs) ? everyMs : undefined,
    state: stateOf(fieldsIn(state)),
  }
}

function stateOf({ checkedAt, rotatedAt, dueAt, stage, isStopped, login }: Fields): RotationState | undefined {
  if (!isWholeNumber(checkedAt) || (dueAt !== null && !isWholeNumber(dueAt))) return undefined
  return {
    checkedAt,
    rotatedAt: isWholeNumber(rotatedAt) ? rotatedAt : null,
    dueAt,
    stage: textOf(stage) ?? null,
    isStopped: isStopped === true,
    login: login === null ? null : isOneOf(login, ['works', 'expiring', 'stale']) ? login : 'untested',
  }
}

function computedOf(value: unknown): ComputedUses | undefined {
  const { count, uses } = fieldsIn(value)
  return isWholeNumber(count) ? { count, uses: usesOf(uses) } : undefined
}

function missingOf({ count, ids }: Fields): EntryIndex['missing'] {
  return isWholeNumber(count) && Array.isArray(ids)
    ? { count, ids: ids.flatMap((one) => needOf(fieldsIn(one)) ?? []) }
    : undefined
}

/**
 * Parses an index row that records where DAG code uses an id. The id becomes part of a link, so it is validated
 * strictly.
 */
function needOf({ kind, id, uses, useTotals }: Fields): IndexedNeed | undefined {
  if (!isOneOf(kind, ['connection', 'variable']) || typeof id !== 'string' || id !== textOf(id)) return undefined
  if (nameProblem(kind, id) !== undefined || /(?:^|\/)\.{0,2}(?:\/|$)/.test(id)) return undefined
  return { kind, id, uses: usesOf(uses), useTotals: totalsOf(fieldsIn(useTotals)) }
}

function usesOf(uses: unknown): IndexedUse[] {
  return Array.isArray(uses) ? uses.flatMap((use) => useOf(fieldsIn(use)) ?? []) : []
}

function useOf({ file, line, dags, isPossible }: Fields): IndexedUse | undefined {
  const name = textOf(file)
  if (name === undefined || !isWholeNumber(line) || !Array.isArray(dags)) return undefined
  return {
    file: name,
    line,
    dags: dags.flatMap((dag) => textOf(dag) ?? []),
    ...(isPossible === true && { isPossible }),
  }
}

function totalsOf({ uses, dags, possibleDags }: Fields): IndexedEntry['useTotals'] {
  return isWholeNumber(uses) && isWholeNumber(dags) && isWholeNumber(possibleDags)
    ? { uses, dags, possibleDags }
    : undefined
}

function isWholeNumber(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= MAX_TIME
}

function isOneOf<const Value>(value: unknown, values: readonly Value[]): value is Value {
  return values.includes(value as Value)
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value.slice(0, 300).replaceAll(/\p{C}/gu, '?') : undefined
}
