/**
 * Keeps a revoked value from being served again. `writeVersion` and `undelete` call this, and no option turns it off.
 *
 * An entry may keep a revoked value that it already has, so that its fields can be replaced one at a time.
 */
import type { KvMount, KvPlace, RevokedField, SecretData } from '../../vault/kv-mount.ts'

/** Returns the revoked values in `data` that `present` lacks. Finds none if the token may not read their digests. */
export async function revokedFields(
  kv: KvMount,
  place: KvPlace,
  data: SecretData,
  present?: SecretData,
): Promise<RevokedField[]> {
  const find = await kv.revocations?.finderFor(place)
  if (find === undefined) return []
  const kept = present === undefined ? [] : await find(present)
  return (await find(data)).filter(({ digest }) => kept.every((one) => one.digest !== digest))
}

/** Throws if writing `data` would give the entry a revoked value. Call it early to refuse before a confirmation. */
export async function requireUnrevoked(kv: KvMount, place: KvPlace, data: SecretData): Promise<void> {
  if (kv.revocations === undefined || (await revokedFields(kv, place, data)).length === 0) return
  const returning = await revokedFields(kv, place, data, await readUnlessDenied(kv, place.path))
  if (returning.length > 0) throw kv.revocations.refusal(place.path, returning)
}

/** Omits the older versions that have a revoked value, because a copy serves each version for a moment. */
export async function withoutRevokedVersions<T extends { readonly data: SecretData }>(
  kv: KvMount,
  place: KvPlace,
  versions: readonly T[],
): Promise<T[]> {
  const kept: T[] = []
  for (const one of versions.slice(0, -1)) if ((await revokedFields(kv, place, one.data)).length === 0) kept.push(one)
  return [...kept, ...versions.slice(-1)]
}

export async function readUnlessDenied(kv: KvMount, path: string): Promise<SecretData | undefined> {
  try {
    return (await kv.readValue(path)).data
  } catch (error) {
    if (kv.failureOf(error) === 'denied') return undefined
    throw error
  }
}
