/**
 * Copies the history of an entry: its readable versions and the settings `max_versions`, `cas_required` and
 * `delete_version_after`. Deleted, destroyed and revoked versions are skipped. Anything else that could not be copied
 * is reported in `loss`.
 *
 * Invariant: the settings are written first, because Vault applies them when a version is written.
 *
 * There is one exception. If the source's value is older than its `delete_version_after` setting, the value never
 * expires. Plenum then writes that setting last, so that the copy does not expire either.
 */
import { plural } from '../../base/text/plural.ts'
import { type Origin, originOf } from '../../hub/formats/change-records.ts'
import { type CustomMetadata, HISTORY_OPEN, TIMER_DUE } from '../../hub/formats/marks.ts'
import type { KvMount, KvState, KvVersion, SecretData } from '../../vault/kv-mount.ts'
import type { SecretSettings } from '../../vault/kv2-settings.ts'
import { changedFields } from './changed-fields.ts'
import { requireUnrevoked, withoutRevokedVersions } from './revoked.ts'
import { requireUnchanged, resending, writeMarks, writeVersion } from './versions.ts'

/**
 * The number of versions that Vault keeps unless the entry or its mount sets a limit. If both set a limit, the larger
 * one applies.
 */
const DEFAULT_MAX_VERSIONS = 10

const UNSET = { maxVersions: 0, casRequired: false, deleteVersionAfter: '0s' } as const
const NAMES = [
  ['maxVersions', 'max_versions'],
  ['casRequired', 'cas_required'],
  ['deleteVersionAfter', 'delete_version_after'],
] as const

export interface History {
  /** The data of each version, oldest first. */
  readonly versions: readonly SecretData[]
  /** The original author of each version. If omitted, the user who copies a version is recorded as its author. */
  readonly origins?: readonly (Origin | undefined)[]
  /** The source's settings. If undefined, the target keeps its current settings. */
  readonly settings?: SecretSettings | undefined
  /** True if the newest version does not expire. */
  readonly isUntimed?: boolean | undefined
  /**
   * A lower bound on the target mount's `max_versions`. Only an administrator can read the actual setting. Default 1.
   */
  readonly mountKeeps?: number
}

interface HistoryWrite extends History {
  /** The number of versions that an interrupted run has already written. */
  readonly done?: number
  /**
   * How many versions the target must be able to keep. Its `max_versions` is raised if necessary. Default:
   * `versions.length`.
   */
  readonly room?: number
  /**
   * Set if the caller writes the newest version itself. The caller must call `writeHistory` again afterwards, because
   * `delete_version_after` sometimes has to be set after the newest version is written.
   */
  readonly isPartial?: boolean
  /**
   * Returns temporary custom metadata for the duration of the copy. A later run uses this metadata to detect an
   * interrupted copy.
   */
  readonly openingMarks?: ((present: CustomMetadata) => CustomMetadata) | undefined
  /**
   * Called if the token lacks permission to write the entry's settings, as user and pipeline tokens always do. Throw
   * from this callback to abort before anything is written.
   *
   * `isNeeded` is true if continuing would lose a setting or a version. To predict lost versions, Plenum assumes that
   * the mount has the default `max_versions`.
   */
  readonly onDenied?: ((error: unknown, isNeeded: boolean) => void) | undefined
  /**
   * Set if clients may read the target during the copy. Adds a custom metadata key that lets `verify` and `plan` detect
   * an interrupted copy.
   */
  readonly announce?: { readonly command: 'rename' | 'restore'; readonly marks?: CustomMetadata }
  /** The target's current value. Used to record which fields the first copied version changes. */
  readonly current?: SecretData | undefined
  readonly onWritten?: (version: number) => void
}

/**
 * Reads an entry's versions up to and including `newest`. The result can be written to another path on the same mount.
 * `numbers` has the number of each version that was read.
 */
export async function readHistory(
  kv: KvMount,
  newest: Pick<KvVersion, 'path' | 'version'> & { readonly data: SecretData },
): Promise<History & { readonly numbers: readonly number[] }> {
  const state = await kv.readState(newest.path)
  const { versions, settings, isUntimed } = state
  const older: (typeof newest)[] = []
  for (const version of versions.filter((one) => one < newest.version)) {
    // Try to read each version. This machine cannot tell whether a version has expired, because Vault's clock decides.
    const { data } = await kv.readValue(newest.path, version)
    if (data !== undefined) older.push({ ...newest, version, data })
  }
  const all = await withoutRevokedVersions(kv, state, [...older, newest])
  const origins = all.map(({ version }) => originOf(state, version))
  const numbers = all.map(({ version }) => version)
  return { versions: all.map(({ data }) => data), numbers, origins, settings, isUntimed, mountKeeps: versions.length }
}

/**
 * Returns the settings that `target` inherits from `source`. A target that is being created inherits all of them, and
 * an existing target inherits none.
 */
export function inheritedSettings(target: KvVersion, { settings, isUntimed }: KvState): Omit<History, 'versions'> {
  const isNew = target.version === 0 || TIMER_DUE in target.marks
  return isNew && Object.keys(settings).length > 0 ? { settings, isUntimed } : {}
}

/**
 * Returns a warning if a value that never expires in `source` would expire in `target`, because of the target's
 * `delete_version_after`.
 */
export function expiryWarning(target: KvState, source: KvState): string | undefined {
  const after = target.settings.deleteVersionAfter
  if (after === undefined || !source.isUntimed || inheritedSettings(target, source).isUntimed === true) return undefined
  return `the new value of ${target.path} will expire after ${after} (delete_version_after), although the source value does not expire`
}

/**
 * Appends the versions of the history to the target entry. `seen` is the target's state when it was last read.
 *
 * Pass the result's `written` field to `writeMarks` or `saveRecords`. The `loss` field describes anything that could
 * not be copied.
 */
export async function writeHistory(
  kv: KvMount,
  seen: KvVersion,
  history: HistoryWrite,
): Promise<{ readonly written: KvVersion; readonly loss: string | undefined }> {
  const { versions, done = 0, openingMarks, onDenied, onWritten } = history
  const before = await requireUnchanged(kv, seen)
  // A refusal halfway would leave an old value as the newest version.
  for (const data of versions.slice(done)) await requireUnrevoked(kv, before, data)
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

/**
 * Sets custom metadata that says a copy of the entry's history is in progress. This step is skipped if a user's token
 * writes to an empty path, because users cannot create metadata there.
 */
async function markOpen(
  kv: KvMount,
  seen: KvVersion,
  count: number,
  announce: HistoryWrite['announce'],
): Promise<KvVersion> {
  // A single version cannot be half copied, but a rename must still record its origin before the value appears.
  if (announce === undefined || count < (announce.command === 'rename' ? 1 : 2)) return seen
  const mark = `${announce.command} ${seen.version} ${seen.version + count}`
  try {
    return await writeMarks(kv, seen, (present) => ({ ...present, ...announce.marks, [HISTORY_OPEN]: mark }))
  } catch (error) {
    if (kv.failureOf(error) === 'denied') return seen
    throw error
  }
}

/** Returns the settings that the target must have while the versions are being written. */
function settingsBeforeVersions({ settings, isUntimed }: History): SecretSettings | undefined {
  const isLater = isUntimed === true && settings?.deleteVersionAfter !== undefined
  return isLater ? { ...settings, deleteVersionAfter: UNSET.deleteVersionAfter } : settings
}

/**
 * Checks that `path` has `count` readable versions and the given `settings`. Returns a description of what is missing,
 * or undefined if nothing is.
 */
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

/**
 * Updates the target's settings if necessary. Returns the settings inherited from the source, even if they could not be
 * written.
 */
async function writeSettings(kv: KvMount, target: KvState, history: HistoryWrite): Promise<SecretSettings> {
  const { versions, room = versions.length, mountKeeps = 1, onDenied } = history
  // Reset settings that a deleted entry left at this path, such as an expiry, so that they do not apply to the new
  // entry.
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

/** Returns the names of the wanted settings that `actual` does not satisfy. A higher `max_versions` is acceptable. */
function unmetSettings(wanted: SecretSettings, actual: SecretSettings): string[] {
  const have = { ...UNSET, ...actual }
  const isMet = (key: keyof SecretSettings): boolean =>
    key === 'maxVersions' ? have[key] >= (wanted[key] ?? 0) : have[key] === (wanted[key] ?? have[key])
  return NAMES.filter(([key]) => !isMet(key)).map(([, name]) => name)
}
