/**
 * Copies an entry to the same path in another Vault, which replaces the first.
 *
 * Invariant: every version keeps its number, because marks, rotation records and revocations refer to versions by
 * number. A version that cannot be read becomes a destroyed version, so a deleted entry stays deleted.
 */
import { sensitive } from '../../../base/sensitive/index.ts'
import { originOf, withoutRecords } from '../../../hub/formats/change-records.ts'
import { HISTORY_OPEN } from '../../../hub/formats/marks.ts'
import { isSameData, type KvMount, type KvState, type KvVersion, type SecretData } from '../../../vault/kv-mount.ts'
import { changedFields } from '../../../core/store/changed-fields.ts'
import { remove, saveRecords, writeMarks, writeVersion } from '../../../core/store/versions.ts'

export interface Original extends KvState {
  /** The readable versions, by number. */
  readonly values: ReadonlyMap<number, SecretData>
}

export interface ReplicaMount extends KvMount {
  destroyVersions(path: string, versions: readonly number[]): Promise<unknown>
}

const FILLER: SecretData = sensitive({ 'plenum-filler': true })

export async function readOriginal(kv: KvMount, path: string): Promise<Original> {
  const state = await kv.readState(path)
  const values = new Map<number, SecretData>()
  for (const version of state.versions) {
    const { data } = await kv.readValue(path, version)
    if (data !== undefined) values.set(version, data)
  }
  return { ...state, values }
}

export function newestOf({ values, version }: Original): SecretData | undefined {
  return values.get(version)
}

export function isSameOrAbsent(a: SecretData | undefined, b: SecretData | undefined): boolean {
  return a === undefined ? b === undefined : isSameData(a, b)
}

/**
 * Writes what the target lacks, so a second call finishes an interrupted one. Returns false, and writes nothing, if the
 * target has a history of its own.
 */
export async function replicate(kv: ReplicaMount, original: Original): Promise<boolean> {
  const { path, values, settings, isUntimed } = original
  const present = await readOriginal(kv, path)
  if (!isPartOf(present, original)) return false
  let written: KvVersion = present
  if (present.version < original.version) {
    // Vault sets a version's expiry when the version is written.
    const timer = isUntimed ? { deleteVersionAfter: '0s' } : {}
    const room =
      original.versions.length > (settings.maxVersions || 10) ? { maxVersions: original.versions.length } : {}
    await kv.putSettings(path, { ...settings, ...timer, ...room })
    written = await writeMarks(kv, written, () => ({ [HISTORY_OPEN]: `restore 0 ${original.version}` }))
  }
  // The replica serves what the original serves, and its history includes the revoked versions.
  const unchecked = { ...kv, revocations: undefined }
  for (let version = present.version + 1; version <= original.version; version += 1) {
    const data = values.get(version)
    const fields = data && changedFields(values.get(version - 1), data)
    const origin = originOf(original, version)
    written = await writeVersion(unchecked, written, { kind: 'put', data: data ?? FILLER, fields, origin })
  }
  const unreadable = (await kv.readState(path)).versions.filter((version) => !values.has(version))
  if (unreadable.length > 0) await kv.destroyVersions(path, unreadable)
  const { deleteVersionAfter } = settings
  if (deleteVersionAfter !== undefined) await kv.putSettings(path, { deleteVersionAfter })
  await writeMarks(kv, written, () => withoutRecords(original.marks))
  return true
}

function isPartOf(copy: Original, original: Original): boolean {
  return (
    copy.version <= original.version &&
    copy.versions.every((version) => {
      const [copied, data] = [copy.values.get(version), original.values.get(version)]
      return data === undefined ? isSameData(copied ?? FILLER, FILLER) : isSameData(copied, data)
    })
  )
}

/** Makes `data` the newest version, or deletes the newest version if `data` is undefined. Keeps the history. */
export async function replaceNewest(kv: KvMount, path: string, data: SecretData | undefined): Promise<void> {
  const seen = await kv.readValue(path)
  if (isSameOrAbsent(seen.data, data)) return
  if (data === undefined) return remove(kv, seen)
  await saveRecords(kv, await writeVersion(kv, seen, { kind: 'put', data, fields: changedFields(seen.data, data) }))
}
