/** Says for each entry with a rule when it is due, and where its rotation stands. Reads no value. */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { RotationRule } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { declaredEntry, type Entry, isLive } from '../../core/entries/entry.ts'
import { type EntryOptions, inSession, type Session } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { Journal } from './journal.ts'
import type { Rotation } from './outcome.ts'
import { isoOrNull } from '../../base/text/time.ts'
import type { RotationRecord } from './model/record.ts'

/** @throws {CommandError | VaultError} */
export function listRotations(hub: OpenHub, options: EntryOptions): Promise<Rotation[]> {
  return inSession(hub, options, 'look', rotationsIn)
}

export function rotationsIn(session: Session): Promise<Rotation[]> {
  const ruled = session.hub.entries.flatMap((entry) =>
    entry.rotate === undefined ? [] : { entry, rule: entry.rotate },
  )
  return mapBounded(ruled, session.client.pace, async ({ entry, rule }) => {
    const { record } = await Journal.read(session, entry)
    const stored = await readSecretVersions(session.client, session.mount, entry.path, session.signal)
    return rotationOf(declaredEntry(entry, stored), rule, record)
  })
}

/** A value that was never rotated counts as old as its entry, because later versions may have changed other fields. */
export function rotationOf(
  { kind, id, project = '', stored }: Entry,
  { by, everyMs }: RotationRule,
  record: RotationRecord,
): Rotation {
  const rotatedAt = record.open?.written[0]?.at ?? record.rotatedAt
  const since = isLive(stored) ? (rotatedAt ?? stored?.versions[0]?.createdAt) : undefined
  const dueAt = since === undefined || everyMs === undefined ? null : since + everyMs
  const isDue = dueAt !== null && dueAt <= Date.now()
  return {
    kind,
    id,
    project,
    by,
    rotatedAt: isoOrNull(rotatedAt),
    dueAt: isoOrNull(dueAt),
    isDue,
    stage: record.open?.stage ?? null,
  }
}
