/**
 * Remembers what the token may not read. Many companies give out tokens that cannot read the tables of mounts, auth
 * methods and policies. Then the plan covers what the token may read, and names the rest, which is neither compared nor
 * written.
 *
 * This is not for declared entries: without the right to read them there is nothing to plan, and Vault's refusal is the
 * answer.
 */
import type { Hub } from '../../hub/index.ts'
import type { ActualHidden } from '../plan/index.ts'
import { capabilitiesSelf, type VaultClient, VaultError, type VaultRequester } from '../../vault/index.ts'

export class Hidden {
  readonly #addresses = new Set<ActualHidden['address']>()

  /** Returns what `look` gives, or 'hidden' when the token may not read it. Then it also remembers `address`. */
  async look<T>(address: ActualHidden['address'], look: () => Promise<T>): Promise<T | 'hidden'> {
    const seen = await unlessDenied(look)
    if (seen === 'hidden') this.#addresses.add(address)
    return seen
  }

  found(): ActualHidden[] {
    return [...this.#addresses].map((address) => ({ kind: 'hidden', address }))
  }
}

/** Like `Hidden.look`, but remembers nothing. For what may still be read in another way. */
export async function unlessDenied<T>(look: () => Promise<T>): Promise<T | 'hidden'> {
  try {
    return await look()
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-denied') return 'hidden'
    throw error
  }
}

/** Those of the paths below the mount whose data the token may not read. None if it may not ask. @throws {VaultError} */
export async function unreadablePaths(
  client: VaultClient,
  { vault }: Hub,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const inMount = (path: string): string => `${vault.mount}/data/${path}`
  const may = await rightsOn(client, paths.map(inMount), signal)
  return new Set(paths.filter((path) => may(inMount(path), 'read') === false))
}

/**
 * Asks what the token may do at these API paths. The result says whether it has one of the given capabilities at one of
 * them, or undefined if the token may not ask. @throws {VaultError}
 */
export async function rightsOn(
  client: VaultRequester,
  paths: readonly string[],
  signal: AbortSignal | undefined,
): Promise<(path: string, ...wanted: readonly string[]) => boolean | undefined> {
  const rights = await unlessDenied(() => capabilitiesSelf(client, [...new Set(paths)], signal))
  return (path, ...wanted) =>
    rights === 'hidden' ? undefined : (rights.get(path) ?? []).some((one) => one === 'root' || wanted.includes(one))
}
