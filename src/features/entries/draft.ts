/**
 * Converts an entry to text for an editor, and saves the edited text. Secrets are replaced with a placeholder that
 * means "keep the current value".
 *
 * Invariant: only edited fields are written, and a placeholder is never saved as a value.
 */
import { assembleData, flattenData, objectIn, textOf } from '../../hub/index.ts'
import { type Sensitive, sensitive, visible, withPlainNumbers } from '../../base/sensitive/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { badValue, changeFields } from '../../core/entries/change-fields.ts'
import { differences, readContent, type Value, type Values } from '../../core/entries/content.ts'
import { type Kind, titleOf, versionOf } from '../../core/entries/entry.ts'
import { type EntryOptions, findEntry, inSession, entryMissingError } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import { mayShow, typeOf } from '../../core/entries/secrecy.ts'
import { inFormOrder } from './show.ts'
import { raceLost } from '../../core/entries/write.ts'

const KEPT = '<kept>'

export interface EntryDraft {
  /** The entry's qualified name, such as `connection:warehouse`. */
  readonly name: string
  /** The version that the draft was created from. If undefined, the edits are applied to the newest version. */
  readonly version: number | undefined
  /** The entry as JSON, preceded by comment lines. Contains no secrets. */
  readonly text: string
}

/** @throws {CommandError | VaultError} */
export function draftEntry(hub: OpenHub, name: string, options: EntryOptions): Promise<EntryDraft> {
  return inSession(hub, options, 'look', async (session) => {
    const entry = await findEntry(session, name)
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const content = await readContent(session, entry)
    if (content === undefined) throw entryMissingError(session, entry)
    const type = typeOf(entry, content.fields)
    const masked = [...inFormOrder(content.fields)].map(([field, value]): [string, Value] => [
      field,
      mayShow(entry, type, field, value) ? value : sensitive(KEPT),
    ])
    const lines = [
      `// ${titleOf(entry)} in ${hub.environment}, version ${versionOf(entry)}`,
      `// "${KEPT}" stands for a hidden value. To keep the value, leave the placeholder. To change it, type the new value instead. Delete a key to remove the field.`,
      JSON.stringify(withPlainNumbers(assembleData(entry.kind, new Map(masked)).reveal()), undefined, 2),
    ]
    return { name: `${entry.kind}:${entry.id}`, version: versionOf(entry), text: `${lines.join('\n')}\n` }
  })
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function saveDraft(
  hub: OpenHub,
  draft: EntryDraft,
  edited: Sensitive<string>,
  options: ChangeOptions,
): Promise<EntryChanged> {
  return inSession(hub, options, 'change', async (session) => {
    const entry = await findEntry(session, draft.name)
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const changes = differences(fieldsIn(entry.kind, draft.text), fieldsIn(entry.kind, edited.reveal()))
    for (const [field, value] of changes)
      if (value !== undefined && textOf(value).reveal().includes(KEPT))
        throw badValue(
          `${visible(field)} contains a ${KEPT} placeholder that was moved or combined with other text`,
          'leave the placeholder unchanged in its original field, or replace it with the full value',
        )
    const content = await readContent(session, entry)
    if (content === undefined) throw entryMissingError(session, entry)
    if (changes.size > 0 && draft.version !== undefined && draft.version !== versionOf(entry))
      throw raceLost(session, entry)
    return changeFields(session, { entry, content, changes }, options)
  })
}

function fieldsIn(kind: Kind, text: string): Values {
  const data = objectIn(text.replaceAll(/(?<=^|\n)[ \t]*\/\/[^\n]*/g, ''))
  if (data === undefined)
    throw badValue(
      'the edited text is not a valid JSON object',
      'check for a missing quote, a missing comma or a trailing comma',
    )
  return flattenData(kind, sensitive(data))
}
