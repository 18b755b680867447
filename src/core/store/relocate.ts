/**
 * Moves or copies an entry to another path on its mount, as specified by a plan.
 *
 * Custom metadata labels each path as either the source of truth or a copy. A move has four steps: label the new path
 * as a copy, write the data, label the new path as the source of truth, and label the old path as a copy.
 *
 * Invariant: the entry has a source of truth after every step. If the move is interrupted, the next plan completes it.
 */
import { originOf } from '../../hub/formats/change-records.ts'
import { copiedMarks, type VersionMap, versionMap } from '../../hub/formats/mark-table.ts'
import { copyMarks, MOVED, RENAMED_FROM } from '../../hub/formats/marks.ts'
import { isSameData, type KvMount, type KvValue, type KvVersion, type SecretData } from '../../vault/kv-mount.ts'
import { changedFields } from './changed-fields.ts'
import { closeCopy, isUnfinished, openCopyMarks, type Original, writeCopy } from './copies.ts'
import { historyLoss, readHistory, writeHistory } from './history.ts'
import { writeMarks } from './versions.ts'

type Relocation = {
  readonly hub: string
  readonly from: string
  readonly path: string
  /** The version that the plan saw at `path`. */
  readonly cas: number
  /** Whether to copy the older versions and the settings too. */
  readonly withHistory: boolean
} & ({ readonly kind: 'copy' } | { readonly kind: 'move'; readonly version: number; readonly formerId?: string })

/**
 * Moves or copies the entry. Returns the target's newest version and a description of any history that was not copied.
 */
export async function relocate(
  kv: KvMount,
  how: Relocation,
): Promise<{ readonly version: number; readonly loss: string | undefined }> {
  const { hub, from, path } = how
  const [source, target] = await Promise.all([kv.readValue(from), kv.readValue(path)])
  const { data } = source
  if (data === undefined || (how.kind === 'move' && source.version !== how.version)) throw kv.conflict(from)
  if (target.version !== how.cas) throw kv.conflict(path)
  const original = { hub, path: from }
  const formerId = how.kind === 'move' ? how.formerId : undefined
  let written: KvVersion = target
  let loss: string | undefined
  let map: VersionMap
  if (how.withHistory && (!target.isLive || isUnfinished(target.marks))) {
    ;({ written, loss, map } = await copyHistory(kv, original, { ...source, data }, target, formerId !== undefined))
  } else {
    if (!isSameData(data, target.data)) {
      // Record the original author on the team's copy too. If the entry later moves to that team, the copy becomes the
      // source entry.
      const origin = originOf(await kv.readState(from), source.version)
      written = await writeCopy(kv, original, target, {
        kind: 'put',
        data,
        fields: changedFields(target.data, data),
        origin,
      })
    }
    if (how.kind === 'move') loss = await copySettings(kv, from, written)
    map = versionMap([source.version], written.version)
  }
  if (how.kind === 'copy') {
    await closeCopy(kv, original, written)
  } else {
    await writeMarks(kv, written, () => ({
      ...copiedMarks(source.marks, 'move', map),
      ...(formerId && { [RENAMED_FROM]: formerId }),
    }))
    await writeMarks(kv, source, () => ({ ...copyMarks(hub, path, source.version), [MOVED]: '1' }))
  }
  return { version: written.version, loss }
}

/** With `isStrict`, fails before it writes anything if the token cannot copy a version or a setting. */
async function copyHistory(
  kv: KvMount,
  original: Original,
  source: KvValue & { data: SecretData },
  target: KvValue,
  isStrict: boolean,
) {
  const history = await readHistory(kv, source)
  const { data } = target
  // An interrupted run may have written the first versions already.
  const begun = data && (await readHistory(kv, { ...target, data }))
  const present = begun?.versions.every((one, index) => isSameData(one, history.versions[index])) ? begun.numbers : []
  const openingMarks = () => openCopyMarks(original, target)
  const onDenied = (error: unknown, isNeeded: boolean): void => {
    if (isStrict && isNeeded) throw error
  }
  const copied = await writeHistory(kv, target, { ...history, done: present.length, openingMarks, onDenied })
  return { ...copied, map: versionMap(history.numbers, copied.written.version, present) }
}

/**
 * Copies the settings to a target that is already in use. Old versions are not copied, because clients would briefly
 * read each of them as the current value.
 */
async function copySettings(kv: KvMount, from: string, target: KvVersion): Promise<string | undefined> {
  const { settings, liveVersions } = await kv.readState(from)
  await writeHistory(kv, target, { versions: [], settings })
  return historyLoss(kv, target.path, liveVersions.length, settings)
}
