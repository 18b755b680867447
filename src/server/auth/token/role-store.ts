/**
 * Stores token roles.
 *
 * Invariant: changes to a role run one at a time, so nothing can modify the role between validation and commit. The
 * cache is updated after each commit. Storage keys can safely contain the role name, because the barrier encrypts
 * storage keys.
 */
import { LRUCache } from 'lru-cache'
import { KeyedMutex } from '../../../base/concurrency/index.ts'
import type { Storage } from '../../storage/index.ts'
import { decodeTokenRole, encodeTokenRole, type TokenRole } from './role.ts'

/** Maximum number of decoded roles to cache. */
const CACHED = 1000

export class TokenRoleStore {
  readonly #storage: Storage
  readonly #turns = new KeyedMutex()
  readonly #roles = new LRUCache<string, TokenRole>({ max: CACHED })

  /** No other component may use the `storage` view. */
  constructor(storage: Storage) {
    this.#storage = storage
  }

  get(name: string): TokenRole | undefined {
    const known = this.#roles.get(name)
    if (known !== undefined) return known
    const bytes = this.#storage.get(roleKey(name))
    if (bytes === undefined) return undefined
    const role = decodeTokenRole(bytes)
    this.#roles.set(name, role)
    return role
  }

  /** Returns all role names, sorted. */
  names(): string[] {
    return this.#storage.list('role/').sort()
  }

  /**
   * Calls `decide` with the current role (`undefined` if it does not exist) and stores the result.
   * @throws whatever `decide` throws
   */
  change(name: string, decide: (current: TokenRole | undefined) => TokenRole): Promise<void> {
    return this.#turns.run(name, async () => {
      const after = decide(this.get(name))
      await this.#storage.commit([{ kind: 'put', key: roleKey(name), value: encodeTokenRole(after) }])
      this.#roles.set(name, after)
    })
  }

  /** Deletes the role if it exists. Tokens created with it stay valid but can no longer be renewed. */
  remove(name: string): Promise<void> {
    return this.#turns.run(name, async () => {
      await this.#storage.commit([{ kind: 'delete', key: roleKey(name) }])
      this.#roles.delete(name)
    })
  }
}

function roleKey(name: string): string {
  return `role/${name}`
}
