/**
 * Compares a restored mount with the live mount, which may change during the comparison.
 *
 * A secret version is immutable, and is identified by its number and creation time. The comparison checks two rules:
 * - If a version exists in both mounts, its two values must be equal.
 * - If a version was created before the snapshot, the restored mount must contain it.
 *
 * Any other difference is a change made after the backup.
 *
 * Invariant: values are compared by keyed digests, and the key is discarded after the comparison.
 */
import { mapBounded } from '../../../base/concurrency/index.ts'
import { fingerprint, fingerprintKey } from '../../../base/sensitive/index.ts'
import {
  listAllSecrets,
  readSecret,
  readSecretVersions,
  type SecretVersion,
  type VaultClient,
} from '../../../vault/index.ts'
import { stateOf } from '../../../vault/kv2-history.ts'

export interface CompareMountsOptions {
  readonly restored: VaultClient
  readonly running: VaultClient
  readonly mount: string
  /**
   * The Vault folder in which Plenum keeps its own state. Every backup writes a new version there, so old versions are
   * expected to disappear.
   */
  readonly ownFolder: string
  /** A moment just before the snapshot, by the server's clock. */
  readonly before: number
  readonly signal: AbortSignal
  readonly progress: (done: number, total: number) => void
}

export interface Comparison {
  entries: number
  /** The number of versions that exist in both mounts with equal values. */
  versions: number
  /**
   * How many of the backup's versions are no longer in the running Vault. Versions under `ownFolder` are not counted.
   */
  changedSince: number
  readonly faults: string[]
}

/**
 * Vault timestamps a write before committing it. A write dated up to this long before a snapshot may therefore be
 * missing from the snapshot.
 */
const IN_FLIGHT_WRITE_MS = 30_000

export async function compareMounts(sides: CompareMountsOptions): Promise<Comparison> {
  const { restored, running, mount, ownFolder, before, signal } = sides
  const onBoth = <T>(query: (client: VaultClient) => Promise<T>) => Promise.all([query(restored), query(running)])
  const listed = await onBoth((client) => listAllSecrets(client, mount, '', { concurrency: client.pace, signal }))
  const paths = [...new Set(listed.flat())]
  const key = fingerprintKey()
  const result: Comparison = { entries: listed[0].length, versions: 0, changedSince: 0, faults: [] }

  async function compareVersion(path: string, stored: SecretVersion): Promise<void> {
    const { version, createdAt } = stored
    const [then, now] = await onBoth((client) =>
      readSecret(client, mount, path, { version, exactNumbers: true, signal }),
    )
    if (then.kind !== 'found') {
      if (stateOf(stored) === 'kept') result.faults.push(`version ${version} of ${path} cannot be read`)
    } else if (now.kind !== 'found' || now.createdAt !== createdAt)
      result.changedSince += path.startsWith(`${ownFolder}/`) ? 0 : 1
    else if (fingerprint(then.data, key) === fingerprint(now.data, key)) result.versions += 1
    else result.faults.push(`version ${version} of ${path} has a different value`)
  }

  let done = 0
  await mapBounded(paths, running.pace, async (path) => {
    const [then, now] = await onBoth(
      async (client) => (await readSecretVersions(client, mount, path, signal))?.versions ?? [],
    )
    for (const { version, createdAt } of now) {
      const isThere = then.some((one) => one.version === version && one.createdAt === createdAt)
      if (!isThere && createdAt < before - IN_FLIGHT_WRITE_MS)
        result.faults.push(`version ${version} of ${path} is missing`)
    }
    for (const one of then) if (!one.destroyed) await compareVersion(path, one)
    done += 1
    sides.progress(done, paths.length)
  })
  return result
}
