/**
 * Writes one entry of a promotion to the target Vault. It first records in the entry's metadata that a promotion is in
 * progress. It then writes the versions (with check-and-set), the copies shared with other teams, and the final
 * metadata.
 *
 * Invariant: the metadata shows the promotion as in progress until every version has been verified, so a second run can
 * finish an interrupted promotion.
 */
import {
  changedFields,
  inheritedSettings,
  type KvMount,
  type KvVersion,
  syncCopies,
  writeHistory,
  writeMarks,
  writeVersion,
} from '../../core/store/index.ts'
import { originOf } from '../../hub/formats/change-records.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { isSame } from '../../core/entries/content.ts'
import { versionOf } from '../../core/entries/entry.ts'
import { withStoredCopies } from '../../core/entries/stored-copies.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { promotedMarks } from './marks.ts'
import type { PlannedEntry } from './plan-entry.ts'
import { recordMark } from './record.ts'
import { newestData, type Side } from './side.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Copies an entry to the target. Ignores interruptions, because stopping halfway would leave an old value as the latest
 * version.
 * @throws {CommandError | VaultError}
 */
export async function copyEntry(kv: KvMount, planned: PlannedEntry, from: string, to: Side): Promise<void> {
  const { source, target } = planned
  const { hub } = to
  const { unsaved } = await writeDue(kv, planned, from, to)
  const left = await syncCopies(kv, hub.name, await withStoredCopies(to, target))
  if (left.length > 0)
    throw new CommandError(
      'promotion-unfinished',
      `this entry is shared with other teams, and someone else changed the copy at ${left.join(', ')}`,
      {
        hint: `run ${plenum('plan', to.environment)} for details`,
      },
    )
  const newest = await readBack(kv, planned, to)
  await writeMarks(kv, { ...newest, unsaved }, (present) =>
    promotedMarks({ hub, from, source, target, fields: planned.step }, present, newest.version),
  )
}

/**
 * Writes the pending versions. A new entry inherits the source's KV settings, such as `max_versions`. An existing entry
 * keeps its settings, and its current version stays in its history so that the promotion can be undone.
 */
async function writeDue(
  kv: KvMount,
  { source, target, due, step }: PlannedEntry,
  from: string,
  to: Side,
): Promise<KvVersion> {
  const [first] = due
  const seen = kvState(target.path, target.stored)
  const inSource = kvState(target.path, source?.stored)
  const inherited = inheritedSettings(seen, inSource)
  // A version with a value that was entered for the target is this user's.
  const origins = due.map(({ version }) => (step.entered?.length ? undefined : originOf(inSource, version)))
  if (inherited.settings === undefined) {
    if (first === undefined) return seen
    const isOneWrite = due.length === 1 && (target.copies ?? []).length === 0 && step.entered === undefined
    if (target.stored === undefined && isOneWrite)
      return writeVersion(kv, seen, {
        kind: 'put',
        data: first.data,
        fields: changedFields(undefined, first.data),
        origin: origins[0],
      })
  }
  const record =
    first && recordMark(from, { source: Math.max(0, first.version - 1), target: seen.version, isOpen: true }, step)
  const kept = Math.min(1, seen.version)
  // The result also says whether any history was lost, but that needs no check here. `readBack` verifies every version
  // afterwards, and `onDenied` aborts if a required setting cannot be written.
  const { written } = await writeHistory(kv, seen, {
    current: first && (await newestData(to, target)),
    versions: due.map(({ data }) => data),
    origins,
    ...inherited,
    room: kept + due.length,
    mountKeeps: kept + 1,
    openingMarks: (present) => ({ ...present, ...record }),
    onDenied(_, isNeeded) {
      if (!isNeeded) return
      const message = 'this token is not allowed to write the settings that the entry needs, such as max_versions'
      throw new CommandError('promotion-unfinished', message, { hint: "promote the entry with the operator's token" })
    },
  }).catch((error: unknown) => {
    throw kv.failureOf(error) === 'conflict' ? changedMeanwhile(to) : error
  })
  return written
}

/** Reads back each written version and compares it with the plan. Returns the latest version. */
async function readBack(kv: KvMount, { target, due }: PlannedEntry, to: Side): Promise<KvVersion> {
  const versions = []
  for (let count = 1; count < due.length; count += 1)
    versions.push(await kv.readValue(target.path, versionOf(target) + count))
  const newest = await kv.readValue(target.path)
  if (!newest.isLive || newest.version !== versionOf(target) + due.length) throw changedMeanwhile(to)
  const arrived = [...versions, newest]
  const wrong = due.find(({ data }, index) => !isSame(data, arrived[index]?.data))
  if (wrong === undefined) return newest
  throw new CommandError(
    'promotion-unfinished',
    `source version ${wrong.version} was copied to the target, but reading it back did not return the expected data`,
    {
      hint: 'check max_versions on the target mount, which may keep too few versions',
    },
  )
}

function changedMeanwhile({ environment }: Side): CommandError {
  return new CommandError(
    'promotion-unfinished',
    `the entry was changed in ${environment} after the plan was created`,
    {
      hint: 'run the command again to create a new plan',
    },
  )
}
