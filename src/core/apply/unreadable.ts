/**
 * Remembers what the token may not read. Many companies give out tokens that cannot read the tables of mounts, auth
 * methods and policies. Then the plan covers what the token may read, and names the rest, which is neither compared nor
 * written.
 *
 * This is not for declared entries: without the right to read them there is nothing to plan, and Vault's refusal is the
 * answer.
 */
import type { ActualHidden } from '../plan/index.ts'
import { VaultError } from '../../vault/index.ts'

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
