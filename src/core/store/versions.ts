/**
 * Writes, deletes and undeletes one version of an entry. Also updates Plenum's custom metadata, which the code calls
 * "marks".
 *
 * Invariant: each function takes the version that the caller last read, and throws `kv.conflict` if the entry has
 * changed since.
 *
 * Call `writeVersion` first, then pass its result to `writeMarks`. In the opposite order, a crash could leave metadata
 * for a version that does not exist yet. Plenum would then appear to be the author of the next version, no matter who
 * wrote it.
 *
 * To save a request, `writeMarks` also records the change for `plenum history`. A caller that skips `writeMarks` must
 * call `saveRecords` instead.
 */
import {
  changeRecord,
  type Origin,
  UNCONFIRMED,
  withoutRecords,
  withRecordsOf,
} from '../../hub/formats/change-records.ts'
import { type ConnectionSummary, readSummaryRecord, summarize, summaryRecord } from '../../hub/connection-summary.ts'
import { type CustomMetadata, isChangeRecord, isCopy, isRevokedVersion } from '../../hub/formats/marks.ts'
import { type KvMount, type KvState, type KvVersion, type SecretData, writeChecked } from '../../vault/kv-mount.ts'
import { MAX_ATTEMPTS } from '../../vault/lost-response.ts'
import { readUnlessDenied, requireUnrevoked } from './revoked.ts'

/**
 * A write to an entry's data. `patch` is a JSON merge patch, which does not need permission to read the other fields.
 */
export interface DataChange {
  readonly kind: 'put' | 'patch'
  readonly data: SecretData
  /** The names of the fields that change, if they are known. */
  readonly fields?: readonly string[] | undefined
  /** The original author of the data, if it is being copied. */
  readonly origin?: Origin | undefined
}

/** The state that the caller expects an entry to be in. `isLive` is compared only if it is set. */
type Expected = Pick<KvVersion, 'path' | 'version'> & { readonly isLive?: boolean }

/**
 * The version that the caller last read. `summary` is a fallback, used if the custom metadata has no connection summary
 * for that version.
 */
type Seen = Omit<KvVersion, 'isLive'> &
  Partial<Pick<KvState, 'writes'>> & { readonly summary?: ConnectionSummary | undefined }

export async function writeVersion(kv: KvMount, seen: Seen, change: DataChange): Promise<KvVersion> {
  const { path, version: cas, marks, unsaved } = seen
  const { kind, data, fields, origin } = change
  await requireUnrevoked(kv, seen, data)
  const author = await kv.author?.()
  const written = await (kind === 'put' ? writeChecked(kv, path, data, cas) : kv.patchData(path, data, cas))
  if (written === undefined) throw kv.conflict(path)
  const { version, createdAt: at } = written
  if (author === undefined || at === undefined) return { path, version, isLive: true, marks, unsaved: { ...unsaved } }
  const summary = kv.isConnection?.(path) === true ? summaryAfter(seen, change) : undefined
  const records = {
    ...changeRecord({ action: 'write', version, at }, author, fields, origin),
    ...(summary && summaryRecord({ version, at }, summary)),
  }
  return { path, version, isLive: true, marks, unsaved: { ...unsaved, ...records } }
}

/** Rebuilds the history records of an entry's first versions, which an interrupted copy wrote without saving those. */
export async function recordsOfCopies(
  kv: KvMount,
  path: string,
  origins: readonly (Origin | undefined)[],
): Promise<CustomMetadata> {
  const author = origins.length === 0 ? undefined : await kv.author?.()
  if (author === undefined) return {}
  const { writes } = await kv.readState(path)
  const records = writes.map(({ version, at }) => {
    const origin = origins[version - 1]
    return origin && changeRecord({ action: 'write', version, at }, author, undefined, origin)
  })
  return Object.assign({}, ...records)
}

/**
 * Returns the connection's summary after a change. For a patch, returns undefined unless the previous version had a
 * summary.
 */
function summaryAfter({ version, marks, writes, summary }: Seen, { kind, data }: DataChange) {
  if (kind === 'put') return summarize(data)
  const previous = writes?.find((one) => one.version === version)
  const before = (previous && readSummaryRecord(marks, previous)) ?? summary
  return before && summarize(data, before)
}

/**
 * Updates an entry's custom metadata. `choose` receives the current metadata and returns the complete new metadata. The
 * keys that record changes for `plenum history` are hidden from `choose` and are always preserved.
 */
export function writeMarks(
  kv: KvMount,
  { unsaved, ...seen }: KvVersion,
  choose: (present: CustomMetadata) => CustomMetadata,
): Promise<KvVersion> {
  const { path, version } = seen
  return resending(kv, async (isRetry) => {
    const present = isRetry ? (await requireUnchanged(kv, { path, version })).marks : seen.marks
    const marks = withRecordsOf(choose(withoutRecords(present)), { ...present, ...unsaved })
    const patch = patchBetween(present, marks)
    if (Object.keys(patch).every(isChangeRecord)) await saveRecords(kv, { ...seen, marks: present, unsaved })
    // Try the preferred way first, then fall back to the other. A user's token may patch but not replace, and a
    // pipeline's token may replace but not patch.
    else if (!(kv.patchesMarks && (await isPatched(kv, kv.patchMarks(path, patch)))))
      await kv.putMarks(path, marks).catch(async (error: unknown) => {
        const mayPatch = !kv.patchesMarks && kv.failureOf(error) === 'denied'
        if (!mayPatch || !(await isPatched(kv, kv.patchMarks(path, patch)))) throw error
      })
    return { ...seen, marks }
  })
}

/**
 * Writes the unsaved `plenum history` records to the entry's custom metadata. Other keys stay unchanged. Set `isFresh`
 * if the caller has just read the metadata.
 */
export async function saveRecords(
  kv: KvMount,
  { path, version, marks, unsaved = {} }: KvVersion,
  isFresh = false,
): Promise<void> {
  const patch = recordsPatch(marks, unsaved)
  if (Object.keys(patch).length === 0) return
  await unlessFailed(kv, async () => {
    if (kv.patchesMarks && (await isPatched(kv, kv.patchMarks(path, patch)))) return
    // Read the custom metadata again. `putMarks` replaces all of it, and the caller's copy may be minutes old.
    const present = isFresh ? marks : (await requireUnchanged(kv, { path, version })).marks
    await kv.putMarks(path, withRecordsOf(present, { ...present, ...unsaved }))
  })
}

/**
 * Returns a merge patch that adds the history records to the entry's custom metadata. Records that do not fit are
 * dropped.
 */
function recordsPatch(present: CustomMetadata, records: CustomMetadata): Record<string, string | null> {
  if (Object.keys(records).length === 0) return {}
  return patchBetween(present, withRecordsOf(present, { ...present, ...records }))
}

function patchBetween(present: CustomMetadata, wanted: CustomMetadata): Record<string, string | null> {
  const changed = Object.keys({ ...present, ...wanted }).filter((key) => present[key] !== wanted[key])
  return Object.fromEntries(changed.map((key) => [key, wanted[key] ?? null]))
}

/** Soft-deletes the version in `seen`, or all versions. Does nothing if the path is empty. */
export async function remove(kv: KvMount, seen: Expected, versions: 'newest' | 'all' = 'newest'): Promise<void> {
  const { path, version } = seen
  const before = await resending(kv, async (isRetry) => {
    const now = await kv.readState(path)
    if (now.version === 0 && seen.isLive !== true) return now
    if (isRetry ? now.version !== version : !isUnchanged(seen, now)) throw kv.conflict(path)
    if (!isRetry && versions === 'newest') await announceDeletion(kv, now)
    await kv.deleteVersions(path, versions === 'all' ? now.versions : [version])
    return now
  })
  // Do not record the deletion of a team's copy, because copies do not appear in any history.
  if (!before.isLive || isCopy(before.marks)) return
  const deleted = await withDeletionRecord(kv, path, version)
  if (deleted !== undefined) await saveRecords(kv, deleted, true)
}

/** Records a deletion in advance. After a crash it would otherwise look like a user's request for new values. */
async function announceDeletion(kv: KvMount, now: KvVersion): Promise<void> {
  const author = now.isLive && !isCopy(now.marks) ? await kv.author?.() : undefined
  if (author === undefined) return
  const unsaved = changeRecord({ action: 'delete', version: now.version, at: UNCONFIRMED }, author)
  await saveRecords(kv, { ...now, unsaved }, true)
}

/**
 * Builds the change record for a version that was just deleted. Reads the entry again, because Vault's delete response
 * does not include the deletion time.
 */
async function withDeletionRecord(kv: KvMount, path: string, version: number): Promise<KvVersion | undefined> {
  const author = await kv.author?.()
  if (author === undefined) return undefined
  const now = await unlessFailed(kv, () => requireUnchanged(kv, { path, version, isLive: false }))
  if (now?.deletedAt === undefined) return undefined
  return { ...now, unsaved: changeRecord({ action: 'delete', version, at: now.deletedAt }, author) }
}

/**
 * Runs `work`, which saves a history record, and ignores any Vault error. A failure here must not fail the change to
 * the entry. `plenum history` later reports the record as missing.
 */
async function unlessFailed<T>(kv: KvMount, work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    if (kv.failureOf(error) === undefined) throw error
    return undefined
  }
}

/** Soft-deletes versions that the caller wrote, even if newer versions exist. */
export async function removeVersions(kv: KvMount, path: string, versions: readonly number[]): Promise<void> {
  await resending(kv, () => kv.deleteVersions(path, versions))
}

/** Undoes the soft delete of `version`, which defaults to the version in `seen`. */
export async function undelete(kv: KvMount, seen: Expected, version: number = seen.version): Promise<void> {
  const { path } = seen
  const { revocations } = kv
  const find = await resending(kv, async (isRetry) => {
    const now = await requireUnchanged(kv, isRetry ? { path, version: seen.version } : seen)
    if (revocations !== undefined && isRevokedVersion(now.marks, version)) throw revocations.refusal(path, [])
    const finder = version === now.version ? await revocations?.finderFor(now) : undefined
    await kv.undeleteVersion(path, version)
    return finder
  })
  if (revocations === undefined || find === undefined) return
  // A version that was written after the revocation may have kept the value. Only now can it be read.
  const data = await readUnlessDenied(kv, path)
  const fields = data === undefined ? [] : await find(data)
  if (fields.length === 0) return
  await remove(kv, { path, version })
  throw revocations.refusal(path, fields)
}

/**
 * Throws a conflict if the entry's current state differs from `seen`. Vault's check-and-set is not enough: it guards
 * only data writes, and does not detect a deletion.
 */
export async function requireUnchanged(kv: KvMount, seen: Expected): Promise<KvState> {
  const now = await kv.readState(seen.path)
  if (!isUnchanged(seen, now)) throw kv.conflict(seen.path)
  return now
}

function isUnchanged({ version, isLive }: Expected, now: KvVersion): boolean {
  return now.version === version && (isLive === undefined || now.isLive === isLive)
}

/** Awaits a metadata patch. Returns false if the token is not allowed to patch or the path has no metadata yet. */
async function isPatched(kv: KvMount, request: Promise<unknown>): Promise<boolean> {
  try {
    return (await request) !== false
  } catch (error) {
    if (kv.failureOf(error) === 'denied') return false
    throw error
  }
}

/**
 * Retries `work` after a lost response. If the retry fails too, throws the lost-response error, because the first
 * attempt may have taken effect.
 */
export async function resending<T>(kv: KvMount, work: (isRetry: boolean) => Promise<T>): Promise<T> {
  let lost: unknown
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work(attempt > 1)
    } catch (error) {
      const failure = kv.failureOf(error)
      if (failure === undefined || failure === 'conflict') throw error
      if (failure !== 'lost') throw lost ?? error
      if (attempt === MAX_ATTEMPTS) throw error
      lost = error
    }
  }
}
