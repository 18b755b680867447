/**
 * Copies the history of an entry: its readable versions, and the settings `max_versions`, `cas_required` and
 * `delete_version_after`.
 *
 * Invariant: the settings are written first, because Vault applies them as each version arrives. The exception is a
 * `delete_version_after` that is newer than the value: it is written last, so that the copy does not expire either. What
 * the target lacks afterwards is returned as a loss. Deleted and destroyed versions cannot be read, and are not copied.
 */
import { plural } from '../../base/text/plural.ts'
import { type Origin, originOf } from '../../hub/change-records.ts'
import { type CustomMetadata, HISTORY_OPEN, TIMER_DUE } from '../../hub/marks.ts'
import type { KvMount, KvState, KvVersion, SecretData } from '../../vault/kv-mount.ts'
import type { SecretSettings } from '../../vault/kv2-settings.ts'
import { changedFields } from './changed-fields.ts'
import { requireUnchanged, resending, writeMarks, writeVersion } from './versions.ts'

/** How many versions Vault keeps unless the entry or its mount sets a number. If both do, the larger one counts. */
const DEFAULT_MAX_VERSIONS = 10

const UNSET = { maxVersions: 0, casRequired: false, deleteVersionAfter: '0s' } as const
const NAMES = [
  ['maxVersions', 'max_versions'],
  ['casRequired', 'cas_required'],
  ['deleteVersionAfter', 'delete_version_after'],
] as const

export interface History {
  /** Oldest first. */
  readonly versions: readonly SecretData[]
  /** Who wrote each of the versions. Without them, whoever copies a version counts as its author. */
  readonly origins?: readonly (Origin | undefined)[]
  /** Those of the source. Undefined leaves the target its own. */
  readonly settings?: SecretSettings | undefined
  /** The newest version has no deletion time. */
  readonly isUntimed?: boolean | undefined
  /** How many versions the target's mount is known to keep. Only an administrator can read its limit. Default 1. */
  readonly mountKeeps?: number
}

interface HistoryWrite extends History {
  /** How many of the versions an interrupted run has written already. */
  readonly done?: number
  /** How many versions the target must hold, if that is more than these. `max_versions` is raised to fit. */
  readonly room?: number
  /** The caller writes the newest version itself, and then calls again for a timer that is still due. */
  readonly isPartial?: boolean
  /** The marks while the versions are written, by which a later run recognises an interrupted one. */
  readonly openingMarks?: ((present: CustomMetadata) => CustomMetadata) | undefined
  /**
   * Called if the token may not write the settings, as those of people and pipelines may not. It throws to stop before
   * anything is written. `isNeeded` is false if nothing is lost on a mount with the default limit.
   */
  readonly onDenied?: ((error: unknown, isNeeded: boolean) => void) | undefined
  /** Set where readers may use the target meanwhile. A mark then tells `verify` and `plan` of an interruption. */
  readonly announce?: { readonly command: 'rename' | 'restore'; readonly marks?: CustomMetadata }
  /** The target's current value, which the first version is compared with for its change record. */
  readonly current?: SecretData | undefined
  readonly onWritten?: (version: number) => void
}

/** Reads the history that ends with `newest`, for another path of the same mount. */
export async function readHistory(
  kv: KvMount,
  newest: Pick<KvVersion, 'path' | 'version'> & { readonly data: SecretData },
): Promise<History> {
  const state = await kv.readState(newest.path)
  const { versions, settings, isUntimed } = state
  const older: (typeof newest)[] = []
  for (const version of versions.filter((one) => one < newest.version)) {
    // Vault's clock decides whether a version has expired, so only a read can tell.
    const { data } = await kv.readValue(newest.path, version)
    if (data !== undefined) older.push({ ...newest, version, data })
  }
  const all = [...older, newest]
  const origins = all.map(({ version }) => originOf(state, version))
  return { versions: all.map(({ data }) => data), origins, settings, isUntimed, mountKeeps: versions.length }
}

/** The settings that `target` gets from `source`: all while it is being created, and none once it has its own. */
export function inheritedSettings(target: KvVersion, { settings, isUntimed }: KvState): Omit<History, 'versions'> {
  const isNew = target.version === 0 || TIMER_DUE in target.marks
  return isNew && Object.keys(settings).length > 0 ? { settings, isUntimed } : {}
}

/** A warning if the settings that `target` keeps will delete a copy of a value that never expires in `source`. */
export function expiryWarning(target: KvState, source: KvState): string | undefined {
  const after = target.settings.deleteVersionAfter
  if (after === undefined || !source.isUntimed || inheritedSettings(target, source).isUntimed === true) return undefined
  return `the new value of ${target.path} will expire after ${after} (delete_version_after), although its source never does`
}

/** Appends the versions to what was seen. Pass `written` to `writeMarks` or `saveRecords`. `loss` is as in `historyLoss`. */
export async function writeHistory(
  kv: KvMount,
  seen: KvVersion,
  history: HistoryWrite,
): Promise<{ readonly written: KvVersion; readonly loss: string | undefined }> {
  const { versions, done = 0, openingMarks, onDenied, onWritten } = history
  const before = await requireUnchanged(kv, seen)
  const first = await writeSettings(kv, before, { ...history, settings: settingsBeforeVersions(history) })
  const settings = { ...first, ...history.settings }
  const isTimerDue = settings.deleteVersionAfter !== first.deleteVersionAfter
  const due = isTimerDue ? { [TIMER_DUE]: '1' } : {}
  let written: KvVersion = before
  if (openingMarks !== undefined) written = await writeMarks(kv, before, (now) => ({ ...openingMarks(now), ...due }))
  written = await markOpen(kv, written, versions.length - done, history.announce)
  let previous = versions[done - 1] ?? history.current
  for (const [index, data] of [...versions.entries()].slice(done)) {
    const fields = previous === undefined && written.isLive ? undefined : changedFields(previous, data)
    written = await writeVersion(kv, written, { kind: 'put', data, fields, origin: history.origins?.[index] })
    previous = data
    onWritten?.(written.version)
  }
  if (history.isPartial === true) return { written, loss: undefined }
  if (isTimerDue) await writeSettings(kv, await kv.readState(seen.path), { versions: [], settings, onDenied })
  const { [TIMER_DUE]: mark, [HISTORY_OPEN]: open, ...rest } = written.marks
  if ((mark ?? open) !== undefined) written = await writeMarks(kv, written, () => rest)
  return { written, loss: await historyLoss(kv, seen.path, versions.length, settings) }
}

/** A person's token cannot mark an empty path, and goes on without the mark. */
async function markOpen(
  kv: KvMount,
  seen: KvVersion,
  count: number,
  announce: HistoryWrite['announce'],
): Promise<KvVersion> {
  if (announce === undefined || count < 2) return seen
  const mark = `${announce.command} ${seen.version} ${seen.version + count}`
  try {
    return await writeMarks(kv, seen, (present) => ({ ...present, ...announce.marks, [HISTORY_OPEN]: mark }))
  } catch (error) {
    if (kv.failureOf(error) === 'denied') return seen
    throw error
  }
}

/** The settings that the target needs while it gets these versions. */
function settingsBeforeVersions({ settings, isUntimed }: History): SecretSettings | undefined {
  const isLater = isUntimed === true && settings?.deleteVersionAfter !== undefined
  return isLater ? { ...settings, deleteVersionAfter: UNSET.deleteVersionAfter } : settings
}

/** Describes what `path` lacks of `count` readable versions and these settings. Undefined if it has them all. */
export async function historyLoss(
  kv: KvMount,
  path: string,
  count: number,
  settings: SecretSettings = {},
): Promise<string | undefined> {
  if (count <= 1 && Object.keys(settings).length === 0) return undefined
  const now = await kv.readState(path)
  const dropped = count - Math.max(1, now.liveVersions.length)
  const lost = [...(dropped > 0 ? [plural(dropped, 'older version')] : []), ...unmetSettings(settings, now.settings)]
  return lost.length === 0 ? undefined : `not copied to ${path}: ${lost.join(', ')}`
}

/** Returns the settings that the target should have from its source. */
async function writeSettings(kv: KvMount, target: KvState, history: HistoryWrite): Promise<SecretSettings> {
  const { versions, room = versions.length, mountKeeps = 1, onDenied } = history
  // Settings that a deleted entry left at this path, such as a timer, must not apply to the one that moves in.
  const isLeftOver = history.settings !== undefined && target.version > 0 && !target.isLive
  const wanted = { ...(isLeftOver ? UNSET : {}), ...history.settings }
  const limit = (wanted.maxVersions ?? target.settings.maxVersions) || undefined
  const isTight = room > (limit ?? mountKeeps)
  const differs = unmetSettings(wanted, target.settings).length > 0
  if (!differs && !isTight) return wanted
  const raised = isTight ? { maxVersions: Math.max(room, limit ?? DEFAULT_MAX_VERSIONS) } : {}
  try {
    await resending(kv, () => kv.putSettings(target.path, { ...wanted, ...raised }))
  } catch (error) {
    if (kv.failureOf(error) !== 'denied') throw error
    onDenied?.(error, differs || room > (limit ?? DEFAULT_MAX_VERSIONS))
  }
  return wanted
}

/** The names of the wanted settings that `actual` does not meet. A higher `max_versions` loses nothing. */
function unmetSettings(wanted: SecretSettings, actual: SecretSettings): string[] {
  const have = { ...UNSET, ...actual }
  const isMet = (key: keyof SecretSettings): boolean =>
    key === 'maxVersions' ? have[key] >= (wanted[key] ?? 0) : have[key] === (wanted[key] ?? have[key])
  return NAMES.filter(([key]) => !isMet(key)).map(([, name]) => name)
}
