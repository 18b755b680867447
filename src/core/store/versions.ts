/**
 * Writes, marks, deletes and undeletes one version of an entry.
 *
 * Invariant: each function takes the version that the caller saw, and throws `kv.conflict` rather than write over
 * another. Marks are written for a version that exists: pass the result of `writeVersion` to `writeMarks`. In the other
 * order, a crash in between would leave a mark that claims the next version, whoever writes it.
 */
import type { CustomMetadata } from '../../hub/marks.ts'
import { type KvMount, type KvState, type KvVersion, type SecretData, writeChecked } from '../../vault/kv-mount.ts'
import { MAX_ATTEMPTS } from '../../vault/lost-answer.ts'

/** `patch` is a JSON merge patch, which needs no permission to read the other fields. */
export interface DataChange {
  readonly kind: 'put' | 'patch'
  readonly data: SecretData
}

/** `isLive` is compared only if it is given. */
type Expected = Pick<KvVersion, 'path' | 'version'> & { readonly isLive?: boolean }

export async function writeVersion(
  kv: KvMount,
  { path, version: cas, marks }: Omit<KvVersion, 'isLive'>,
  { kind, data }: DataChange,
): Promise<KvVersion> {
  const version = await (kind === 'put' ? writeChecked(kv, path, data, cas) : kv.patchData(path, data, cas))
  if (version === undefined) throw kv.conflict(path)
  return { path, version, isLive: true, marks }
}

/** `choose` gets the present custom metadata, and returns all that the path is to have. */
export function writeMarks(
  kv: KvMount,
  seen: KvVersion,
  choose: (present: CustomMetadata) => CustomMetadata,
): Promise<KvVersion> {
  const { path, version } = seen
  return resending(kv, async (isRetry) => {
    const present = isRetry ? (await requireUnchanged(kv, { path, version })).marks : seen.marks
    const marks = choose(present)
    const changed = Object.keys({ ...present, ...marks }).filter((key) => present[key] !== marks[key])
    const patch = Object.fromEntries(changed.map((key) => [key, marks[key] ?? null]))
    // People may only patch custom metadata, and pipelines may only replace it.
    if (changed.length > 0 && !(kv.patchesMarks && (await isPatched(kv, kv.patchMarks(path, patch)))))
      await kv.putMarks(path, marks)
    return { ...seen, marks }
  })
}

/** Soft-deletes the version that was seen, or all versions. Does nothing where nothing is stored. */
export function remove(kv: KvMount, seen: Expected, versions: 'newest' | 'all' = 'newest'): Promise<void> {
  return resending(kv, async (isRetry) => {
    const now = await kv.readState(seen.path)
    if (now.version === 0 && seen.isLive !== true) return
    if (isRetry ? now.version !== seen.version : !isUnchanged(seen, now)) throw kv.conflict(seen.path)
    await kv.deleteVersions(seen.path, versions === 'all' ? now.versions : [seen.version])
  })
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
