/**
 * Writes, marks, deletes and undeletes one version of an entry.
 *
 * Invariant: each function takes the version that the caller saw, and throws `kv.conflict` rather than write over
 * another. Marks are written for a version that exists: pass the result of `writeVersion` to `writeMarks`. In the other
 * order, a crash in between would leave a mark that claims the next version, whoever writes it.
 *
 * A version's change record is stored with its marks, so that it costs no request. A caller that writes no marks calls
 * `saveRecords`.
 */
import { changeRecord, type Origin, withoutRecords, withRecordsOf } from '../../hub/change-records.ts'
import { type ConnectionSummary, readSummaryRecord, summarize, summaryRecord } from '../../hub/connection-summary.ts'
import { type CustomMetadata, isChangeRecord, isCopy } from '../../hub/marks.ts'
import { type KvMount, type KvState, type KvVersion, type SecretData, writeChecked } from '../../vault/kv-mount.ts'
import { MAX_ATTEMPTS } from '../../vault/lost-answer.ts'

/** `patch` is a JSON merge patch, which needs no permission to read the other fields. */
export interface DataChange {
  readonly kind: 'put' | 'patch'
  readonly data: SecretData
  /** The names of the fields that change, if they are known. */
  readonly fields?: readonly string[] | undefined
  /** Who first wrote these data, if they are copied. */
  readonly origin?: Origin | undefined
}

/** `isLive` is compared only if it is given. */
type Expected = Pick<KvVersion, 'path' | 'version'> & { readonly isLive?: boolean }

/** `summary` is that of a connection whose version has no record of it, if the caller knows it. */
type Seen = Omit<KvVersion, 'isLive'> &
  Partial<Pick<KvState, 'writes'>> & { readonly summary?: ConnectionSummary | undefined }

export async function writeVersion(kv: KvMount, seen: Seen, change: DataChange): Promise<KvVersion> {
  const { path, version: cas, marks, unsaved } = seen
  const { kind, data, fields, origin } = change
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

/** A patch has a summary only if the version before it had one. */
function summaryAfter({ version, marks, writes, summary }: Seen, { kind, data }: DataChange) {
  if (kind === 'put') return summarize(data)
  const previous = writes?.find((one) => one.version === version)
  const before = (previous && readSummaryRecord(marks, previous)) ?? summary
  return before && summarize(data, before)
}

/**
 * `choose` gets the present custom metadata, and returns all that the path is to have. It neither sees nor chooses the
 * change records, which stay with their path.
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
    // People may only patch custom metadata, and pipelines may only replace it.
    else if (!(kv.patchesMarks && (await isPatched(kv, kv.patchMarks(path, patch))))) await kv.putMarks(path, marks)
    return { ...seen, marks }
  })
}

/** Stores the change records of what was written, and changes no other key. `isFresh`: the marks were just read. */
export async function saveRecords(
  kv: KvMount,
  { path, version, marks, unsaved = {} }: KvVersion,
  isFresh = false,
): Promise<void> {
  const patch = recordsPatch(marks, unsaved)
  if (Object.keys(patch).length === 0) return
  await unlessFailed(kv, async () => {
    if (kv.patchesMarks && (await isPatched(kv, kv.patchMarks(path, patch)))) return
    // The caller's marks may be minutes old, and this replaces them all.
    const present = isFresh ? marks : (await requireUnchanged(kv, { path, version })).marks
    await kv.putMarks(path, withRecordsOf(present, { ...present, ...unsaved }))
  })
}

/** The merge patch that adds these change records, as far as there is room. */
export function recordsPatch(present: CustomMetadata, records: CustomMetadata): Record<string, string | null> {
  if (Object.keys(records).length === 0) return {}
  return patchBetween(present, withRecordsOf(present, { ...present, ...records }))
}

function patchBetween(present: CustomMetadata, wanted: CustomMetadata): Record<string, string | null> {
  const changed = Object.keys({ ...present, ...wanted }).filter((key) => present[key] !== wanted[key])
  return Object.fromEntries(changed.map((key) => [key, wanted[key] ?? null]))
}

/** Soft-deletes the version that was seen, or all versions. Does nothing where nothing is stored. */
export async function remove(kv: KvMount, seen: Expected, versions: 'newest' | 'all' = 'newest'): Promise<void> {
  const { path, version } = seen
  const before = await resending(kv, async (isRetry) => {
    const now = await kv.readState(path)
    if (now.version === 0 && seen.isLive !== true) return now
    if (isRetry ? now.version !== version : !isUnchanged(seen, now)) throw kv.conflict(path)
    await kv.deleteVersions(path, versions === 'all' ? now.versions : [version])
    return now
  })
  // No history lists a copy.
  if (!before.isLive || isCopy(before.marks)) return
  const deleted = await withDeletionRecord(kv, path, version)
  if (deleted !== undefined) await saveRecords(kv, deleted, true)
}

/** Reads a version that the caller has just deleted, because Vault's response lacks the time that its record needs. */
export async function withDeletionRecord(kv: KvMount, path: string, version: number): Promise<KvVersion | undefined> {
  const author = await kv.author?.()
  if (author === undefined) return undefined
  const now = await unlessFailed(kv, () => requireUnchanged(kv, { path, version, isLive: false }))
  if (now?.deletedAt === undefined) return undefined
  return { ...now, unsaved: changeRecord({ action: 'delete', version, at: now.deletedAt }, author) }
}

/** A change has succeeded even if its record cannot be stored. `plenum history` then says that it has none. */
async function unlessFailed<T>(kv: KvMount, work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    if (kv.failureOf(error) === undefined) throw error
    return undefined
  }
}

/** Soft-deletes versions that the caller has written itself, whatever has followed them. */
export async function removeVersions(kv: KvMount, path: string, versions: readonly number[]): Promise<void> {
  await resending(kv, () => kv.deleteVersions(path, versions))
}

/** Undoes the soft delete of `version`. Default: the one that was seen. */
export function undelete(kv: KvMount, seen: Expected, version: number = seen.version): Promise<void> {
  return resending(kv, async (isRetry) => {
    await requireUnchanged(kv, isRetry ? { path: seen.path, version: seen.version } : seen)
    await kv.undeleteVersion(seen.path, version)
  })
}

/** Check-and-set does not notice a deletion, and only writes of data have it. Everything else reads first. */
export async function requireUnchanged(kv: KvMount, seen: Expected): Promise<KvState> {
  const now = await kv.readState(seen.path)
  if (!isUnchanged(seen, now)) throw kv.conflict(seen.path)
  return now
}

function isUnchanged({ version, isLive }: Expected, now: KvVersion): boolean {
  return now.version === version && (isLive === undefined || now.isLive === isLive)
}

/** False if the token may not patch, or the path has no metadata yet. */
async function isPatched(kv: KvMount, request: Promise<unknown>): Promise<boolean> {
  try {
    return (await request) !== false
  } catch (error) {
    if (kv.failureOf(error) === 'denied') return false
    throw error
  }
}

/**
 * Runs `work` again after a lost response. If that fails too, the error is the lost response, because the first attempt
 * may still have had its effect.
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
      if (attempt === MAX_ATTEMPTS || kv.resends === 'nothing') throw error
      lost = error
    }
  }
}
