/**
 * Tracks the objects that the token may not read. Many companies issue tokens that cannot list mounts, auth methods or
 * policies. The plan reports such objects as unreadable, and neither compares nor changes them.
 *
 * Declared entries must be readable, because no plan is possible otherwise. If reading one is denied, Vault's error is
 * reported.
 */
import type { Hub } from '../../hub/index.ts'
import type { ActualHidden } from '../plan/index.ts'
import { capabilitiesSelf, type VaultClient, VaultError, type VaultRequester } from '../../vault/index.ts'

export class Hidden {
  readonly #addresses = new Set<ActualHidden['address']>()

  /** Returns the result of `look`. If permission is denied, records `address` and returns 'hidden'. */
  async look<T>(address: ActualHidden['address'], look: () => Promise<T>): Promise<T | 'hidden'> {
    const seen = await unlessDenied(look)
    if (seen === 'hidden') this.#addresses.add(address)
    return seen
  }

  found(): ActualHidden[] {
    return [...this.#addresses].map((address) => ({ kind: 'hidden', address }))
  }
}

/** Like `Hidden.look`, but does not record the denial. Use it when the data may still be readable another way. */
export async function unlessDenied<T>(look: () => Promise<T>): Promise<T | 'hidden'> {
  try {
    return await look()
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-denied') return 'hidden'
    throw error
  }
}

/**
 * Checks the token's capabilities on KV paths, and returns the paths that it may not read. Returns an empty set if
 * Vault denies the check itself.
 * @throws {VaultError}
 */
export async function unreadablePaths(
  client: VaultClient,
  { vault }: Hub,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const inMount = (path: string): string => `${vault.mount}/data/${path}`
  const may = await capabilitiesOn(client, paths.map(inMount), signal)
  return new Set(paths.filter((path) => may(inMount(path), 'read') === false))
}

/**
 * Queries the token's capabilities on these API paths. The returned function checks whether the token has any of the
 * `wanted` capabilities on a path. That function returns undefined if the token may not query its capabilities.
 * @throws {VaultError}
 */
export async function capabilitiesOn(
  client: VaultRequester,
  paths: readonly string[],
  signal: AbortSignal | undefined,
): Promise<(path: string, ...wanted: readonly string[]) => boolean | undefined> {
  const permissions = await unlessDenied(() => capabilitiesSelf(client, [...new Set(paths)], signal))
  return (path, ...wanted) =>
    permissions === 'hidden'
      ? undefined
      : (permissions.get(path) ?? []).some((one) => one === 'root' || wanted.includes(one))
}
