/** Saves a form: several fields of one entry, each entered as for `plenum set`. Adds the entry if it has no value. */
import { type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import {
  type Changes,
  type Values,
  differences,
  readContent,
  replacing,
  withChanges,
} from '../../core/entries/content.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Entry, isLive, titleOf, versionOf } from '../../core/entries/entry.ts'
import { type FieldValue, changesOfField } from './set.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { URI_FIELD, splitFieldPath } from '../../hub/index.ts'
import { addIn } from './add.ts'
import { badValue, changeFields } from '../../core/entries/change-fields.ts'
import { entryMissingError, entryWithId, inSession } from '../../core/entries/find.ts'
import { noField } from './show.ts'
import { raceLost } from '../../core/entries/write.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
export interface NamedEntry extends Pick<Entry, 'kind' | 'id'> {
  /** The project of a new entry. */
  readonly project?: string | undefined
}

export interface EnteredField extends Pick<FieldValue, 'isJson'> {
  readonly text: Sensitive<string>
}

export interface EnteredEntry extends NamedEntry {
  /** By the field's name. Null removes the field. */
  readonly fields: ReadonlyMap<string, EnteredField | null>
  /** The version whose value the form showed, or 0 if it showed none. Default: the newest. */
  readonly version?: number | undefined
  /** Removes the other fields. Default false. */
  readonly isWhole?: boolean | undefined
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function saveFields(hub: OpenHub, entered: EnteredEntry, options: ChangeOptions): Promise<EntryChanged> {
  const { kind, id, project, version } = entered
  return inSession(hub, options, 'change', async (session) => {
    const entry = await entryWithId(session, `${kind}:${id}`)
    // Any team can declare any ID, so a value goes only to the project that the user chose.
    if (hub.hub.teams === 'apart' && entry !== undefined && entry.project !== (project ?? entry.project))
      throw new CommandError('entry-exists', `${titleOf(entry)} belongs to project ${entry.project}`, {
        hint: 'choose that project, or another ID',
      })
    if (entry === undefined || !isLive(entry.stored)) {
      const blank = entry ?? { kind, id, project, path: '', declared: undefined, stored: undefined }
      // A deletion leaves the version as it is.
      if (version !== undefined && version > 0) throw raceLost(session, blank)
      const value = withChanges(new Map(), changesOf(blank, new Map(), entered))
      if (value.size === 0) throw badValue(`${titleOf(blank)} has no value`, 'fill in a field')
      return addIn(session, { kind, id, project: entry?.declared?.project ?? project, value }, options)
    }
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const content = await readContent(session, entry)
    if (content === undefined) throw entryMissingError(session, entry)
    const isBehind = version !== undefined && version !== versionOf(entry)
    // A repeated request changes nothing, and is no conflict.
    const approve: ChangeOptions['approve'] = (review) =>
      isBehind ? Promise.reject(raceLost(session, entry)) : options.approve(review)
    const changes = changesOf(entry, content.fields, entered)
    return changeFields(session, { entry, content, changes }, { ...options, approve })
  })
}

function changesOf(entry: Entry, before: Values, { fields, isWhole }: EnteredEntry): Changes {
  const kept = isWhole ? [...before].filter(([name]) => name === 'description') : before
  // The type decides how other fields are read, and a URI replaces the fields before it.
  const rank = (name: string): number => (['conn_uri', URI_FIELD].includes(name) ? 0 : name === 'conn_type' ? 1 : 2)
  let after: Values = new Map(kept)
  for (const [name, one] of [...fields].sort(([a], [b]) => rank(a) - rank(b))) {
    const field = entry.kind === 'connection' && name === 'conn_uri' ? URI_FIELD : name
    if (splitFieldPath(field).includes('')) throw noField(entry, field, [...before.keys()])
    const below = [...after.keys()].filter((other) => `${other}.`.startsWith(`${name}.`))
    const isEmptyExtra = entry.kind === 'connection' && field === 'extra' && one?.text.reveal() === ''
    after = withChanges(
      after,
      one === null || isEmptyExtra ? replacing(below, new Map()) : changesOfField(entry, after, field, one),
    )
  }
  return differences(before, after)
}
