/**
 * An entry as a text for an editor, and the way back. Secrets stand behind a placeholder that keeps their value.
 *
 * Invariant: only the fields that were edited are written, and a placeholder is never saved as a value.
 */
import { assembleData, flattenData, objectIn, textOf } from '../../hub/index.ts'
import { exactJsonText, type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { badValue, changeFields } from '../../core/entries/change-fields.ts'
import { differences, readContent, type Value, type Values } from '../../core/entries/content.ts'
import { type Kind, titleOf, versionOf } from '../../core/entries/entry.ts'
import { type EntryOptions, findEntry, inSession, missing } from '../../core/entries/find.ts'
import { requireOneOwner } from '../../core/entries/one-owner.ts'
import { type ChangeOptions, type EntryChanged, requireChangeable } from '../../core/entries/review.ts'
import { mayShow, typeOf } from '../../core/entries/secrecy.ts'
import { inOrder } from './show.ts'
import { raceLost } from '../../core/entries/write.ts'

const KEPT = '<kept>'

export interface EntryDraft {
  /** `connection:warehouse` */
  readonly name: string
  /** The version that the text shows. Without it, the edited fields go on top of whatever version is the newest. */
  readonly version: number | undefined
  /** JSON below some comments, without a secret. */
  readonly text: string
}

/** @throws {CommandError | VaultError} */
export function draftEntry(hub: OpenHub, name: string, options: EntryOptions): Promise<EntryDraft> {
  return inSession(hub, options, 'look', async (session) => {
    const entry = await findEntry(session, name)
    await requireChangeable(session, entry)
    await requireOneOwner(session, entry)
    const content = await readContent(session, entry)
    if (content === undefined) throw missing(session, entry)
    const type = typeOf(entry, content.fields)
    const masked = [...inOrder(content.fields)].map(([field, value]): [string, Value] => [
      field,
      mayShow(entry, type, field, value) ? value : sensitive(KEPT),
    ])
    const lines = [
      `// ${titleOf(entry)} in ${hub.environment}, version ${versionOf(entry)}`,
      `// "${KEPT}" keeps a value that is not shown. Write over it to replace the value; delete a key to remove it.`,
      JSON.stringify(JSON.parse(exactJsonText(assembleData(entry.kind, new Map(masked)).reveal())), undefined, 2),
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
          `${visible(field)} has a ${KEPT} that was moved or added to`,
          'leave the placeholder where and as it was, or write the whole value',
        )
    const content = await readContent(session, entry)
    if (content === undefined) throw missing(session, entry)
    if (changes.size > 0 && draft.version !== undefined && draft.version !== versionOf(entry))
      throw raceLost(session, entry)
    return changeFields(session, { entry, content, changes }, options)
  })
}

function fieldsIn(kind: Kind, text: string): Values {
  const data = objectIn(text.replaceAll(/(?<=^|\n)[ \t]*\/\/[^\n]*/g, ''))
  if (data === undefined)
    throw badValue(
      'the text is no JSON object',
      'look for a missing quote, and for a comma that is missing or stands before a }',
    )
  return flattenData(kind, sensitive(data))
}
