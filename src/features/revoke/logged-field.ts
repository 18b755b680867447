/** Repeats the revocation of a single field, which an earlier release has logged. It writes a version without that field. */
import { unlessDenied } from '../../core/apply/index.ts'
import { patchOf, readContent, replacing, withChanges } from '../../core/entries/content.ts'
import { type Entry, versionOf } from '../../core/entries/entry.ts'
import { entryNamed, findEntry, type Session } from '../../core/entries/find.ts'
import { withFieldNames, type Write, writeSteps } from '../../core/entries/write.ts'
import { recordRevoked } from '../../core/replaced/index.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { assembleData } from '../../hub/index.ts'
import { valuesNotRecorded } from './values.ts'

/** Returns the steps that revoke a logged field again, or undefined if `logged` is no field's address. */
export async function fieldRevocationSteps(session: Session, logged: string): Promise<AccessStep[] | undefined> {
  const [, name, field = ''] = /^(secret:[\w./-]+)#(.+)$/s.exec(logged) ?? []
  if (name === undefined) return undefined
  const take = async (): Promise<void> => {
    for (const gap of await removeValue(session, await findEntry(session, name), field)) warn(session.observer, gap)
  }
  const isStored = (await entryNamed(session, name))?.stored !== undefined
  return isStored ? [{ says: [`revoke ${field} of ${name}`], take }] : []
}

/** The record comes first, so that an interrupted run cannot leave a gap that `plenum up` fills with the same value. */
async function removeValue(session: Session, entry: Entry, field: string): Promise<string[]> {
  const recorded = await unlessDenied(() => recordRevoked(session, [{ ...entry, version: versionOf(entry), field }]))
  const content = await readContent(session, entry)
  const gone = [...(content?.fields.keys() ?? [])].filter((one) => `${one}.`.startsWith(`${field}.`))
  if (content !== undefined && gone.length > 0) {
    const after = withChanges(content.fields, replacing(gone, new Map()))
    const write: Write = content.data
      ? { kind: 'put', data: assembleData(entry.kind, after) }
      : { kind: 'patch', data: patchOf(content.fields, after) }
    const { save, mark } = writeSteps(session, entry, withFieldNames(write, content.data))
    await save()
    await mark()
  }
  return recorded === 'hidden' ? [valuesNotRecorded()] : []
}
