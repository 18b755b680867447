/**
 * Groups the items found in the import sources into units. Each unit is imported as one entry. For example, identical
 * connections in two files form one unit. A project's environment variables also form one unit, because they become the
 * fields of one secret.
 */
import type { JsonObject } from '../../airflow/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { Candidate } from './candidate.ts'
import { addressOf, type Comparable } from './collisions.ts'
import { entryMetadata } from './entry-metadata.ts'
import type { Note } from './found.ts'
import type { ImportedEntry } from './selection.ts'
import { groupBy } from '../../base/collections/groups.ts'

export interface Unit extends Comparable {
  /**
   * If this unit is one field of a secret, the name of the environment variable that supplies the field. Undefined once
   * all of the secret's fields have been merged into one unit.
   */
  readonly field: string | undefined
  /** The candidates that were merged into this unit. */
  readonly members: readonly [Candidate, ...Candidate[]]
}

export function unitOf(candidate: Candidate): Unit {
  const { kind, targets, field, data, found } = candidate
  return { kind, id: targets[0].id, field, data, origins: [found.origin], members: [candidate] }
}

/** Returns the ids under which these items are imported: one for each spelling, such as `my_db` and `MY_DB`. */
export function idsOf({ members }: Unit): readonly string[] {
  return [...new Set(members.flatMap(({ targets }) => targets.map(({ id }) => id)))]
}

/**
 * Returns the key that identifies an imported entry or field. Items with the same key conflict unless their values are
 * equal.
 */
export function nameOf(unit: Unit): string {
  return unit.field === undefined ? addressOf(unit) : `${addressOf(unit)} ${unit.field}`
}

/** Merges items that were found in several places with the same name and value. */
export function joined(first: Unit, rest: readonly Unit[]): Unit {
  if (rest.length === 0) return first
  const [member, ...members] = first.members
  // The copies may differ in their empty fields, and Airflow prefers any other source to its database.
  const { data } =
    [first, ...rest].find(({ origins }) => origins.some(({ source }) => source !== 'airflow-db')) ?? first
  return {
    ...first,
    data,
    origins: [first, ...rest].flatMap(({ origins }) => origins),
    members: [member, ...members, ...rest.flatMap((unit) => unit.members)],
  }
}

/** Combines the environment variables that belong to the same secret. Each variable becomes one field. */
export function gathered(units: readonly Unit[]): Unit[] {
  const whole = units.filter(({ field }) => field === undefined)
  const fields = units.filter(({ field }) => field !== undefined)
  const made = [...groupBy(fields, ({ id }) => id).values()].map(([first, ...rest]): Unit => {
    return { ...joined(first, rest), field: undefined, data: fieldsOf([first, ...rest]) }
  })
  return [...whole, ...made]
}

function fieldsOf(units: readonly Unit[]): Sensitive<JsonObject> {
  const fields = units.map(({ field = '', data }): [string, Json] => [field, data.reveal()['value'] ?? ''])
  return sensitive(Object.fromEntries(fields))
}

export function placesOf(units: readonly Unit[]): string[] {
  return [...new Set(units.flatMap(({ origins }) => origins.map(({ where }) => where)))]
}

/**
 * Returns one entry for each spelling of the id, such as `tide_table` and `Tide_Table`. Each entry lists the source
 * locations that it is imported from.
 */
export function entriesOf({ kind, data, members }: Unit): ImportedEntry[] {
  const parts = members.flatMap((member) => member.targets.map((target) => ({ member, target })))
  return [...groupBy(parts, ({ target }) => target.id)].map(([id, group]) => {
    const [{ target }] = group
    const { project, because, reason } = target
    const all = group.map(({ member }) => member.found)
    const { metadata, notes } = entryMetadata(all)
    const allNotes = [...group.flatMap((part) => [...part.target.notes, ...notesOf(part.member)]), ...notes]
    const unique = new Map(allNotes.map((note) => [`${note.kind} ${note.text}`, note]))
    const origins = all.map(({ origin }) => origin)
    const mark = kind !== 'secret' &&
      all.some((one) => one.environmentName !== undefined) && { isCaseInsensitive: true }
    const entry = { kind, id, project, because, reason, data, metadata, origins, notes: [...unique.values()], ...mark }
    const added = members.find(({ envVar }) => envVar === 'new')
    if (added !== undefined) return { ...entry, envVar: added.found.id }
    return members.some(({ envVar, field }) => envVar && field) ? { ...entry, addsFields: true } : entry
  })
}

function notesOf({ field, found }: Candidate): readonly Note[] {
  if (field === undefined) return found.notes
  return found.notes.map(({ kind, text }) => ({ kind, text: `${field}: ${text}` }))
}
