/**
 * Writes one entry of a promotion: the open record, the versions with check-and-set, the copies, and at last the marks.
 *
 * Invariant: the record stays open until every version was read back, so a second run finishes whatever is cut off.
 */
import { authoredMount } from '../../core/runtime/author.ts'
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
import { originOf } from '../../hub/change-records.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { isSame } from '../../core/entries/content.ts'
import { versionOf } from '../../core/entries/entry.ts'
import { withStoredCopies } from '../../core/entries/write.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { promotedMarks } from './marks.ts'
import type { PlannedEntry } from './plan-entry.ts'
import { recordMark } from './record.ts'
import { newestData, type Side } from './side.ts'

/** It does not stop for an interruption, which would leave an old value as the newest. @throws {CommandError | VaultError} */
export async function copyEntry(planned: PlannedEntry, from: string, to: Side): Promise<void> {
  const { source, target } = planned
  const { hub, client } = to
  const kv = authoredMount(to, client)
  const { unsaved } = await writeDue(kv, planned, from, to)
  const left = await syncCopies(kv, hub.name, await withStoredCopies(to, target))
  if (left.length > 0)
    throw new CommandError('promotion-unfinished', `somebody else wrote its copy at ${left.join(', ')}`, {
      hint: `\`plenum plan -e ${to.environment}\` shows it`,
    })
  const newest = await readBack(kv, planned, to)
  await writeMarks(kv, { ...newest, unsaved }, (present) =>
    promotedMarks({ hub, from, source, target }, present, newest.version),
  )
}

/** A new entry gets the settings of its source. One that exists keeps its own, and its newest version as the way back. */
async function writeDue(
  kv: KvMount,
  { source, target, due }: PlannedEntry,
  from: string,
  to: Side,
): Promise<KvVersion> {
  const [first] = due
  const seen = kvState(target.path, target.stored)
  const inSource = kvState(target.path, source?.stored)
  const inherited = inheritedSettings(seen, inSource)
  const origins = due.map(({ version }) => originOf(inSource, version))
  if (inherited.settings === undefined) {
    if (first === undefined) return seen
    if (target.stored === undefined && due.length === 1 && (target.copies ?? []).length === 0)
      return writeVersion(kv, seen, {
        kind: 'put',
        data: first.data,
        fields: changedFields(undefined, first.data),
        origin: origins[0],
      })
  }
  const record =
    first && recordMark(from, { source: Math.max(0, first.version - 1), target: seen.version, isOpen: true })
  const kept = Math.min(1, seen.version)
  // The loss is not used: `readBack` compares every version, and `onDenied` refuses to go on without the settings.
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
      const message = 'this token may not give it the settings that it needs, such as max_versions'
      throw new CommandError('promotion-unfinished', message, { hint: "promote it with the operator's token" })
    },
  }).catch((error: unknown) => {
    throw kv.failureOf(error) === 'conflict' ? changedMeanwhile(to) : error
  })
  return written
}

/** Compares each version that was written with the plan. Returns the newest. */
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
    `version ${wrong.version} of the source does not read back as it was written`,
    {
      hint: 'the mount may keep fewer versions: see max_versions in its configuration',
    },
  )
}

function changedMeanwhile({ environment }: Side): CommandError {
  return new CommandError('promotion-unfinished', `somebody changed it in ${environment} after the plan was made`, {
    hint: 'run it again for a new plan',
  })
}
