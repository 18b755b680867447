/**
 * Stores the users of one mount.
 *
 * Invariant: changes to a user run one at a time, so nothing can modify the user between validation and commit.
 */
import { KeyedMutex } from '../../../base/concurrency/index.ts'
import type { Storage } from '../../storage/index.ts'
import { decodeUser, encodeUser, type User } from './user.ts'

export class UserStore {
  readonly #storage: Storage
  readonly #turns = new KeyedMutex()

  constructor(storage: Storage) {
    this.#storage = storage
  }

  /** `name` must be lowercase. */
  get(name: string): User | undefined {
    const bytes = this.#storage.get(userKey(name))
    return bytes === undefined ? undefined : decodeUser(bytes)
  }

  /** Returns all usernames, sorted. */
  names(): string[] {
    return this.#storage.list('user/').sort()
  }

  /**
   * Calls `decide` with the current user (`undefined` if it does not exist) and stores the result.
   * @throws whatever `decide` throws
   */
  change(name: string, decide: (current: User | undefined) => User): Promise<void> {
    return this.#turns.run(name, async () => {
      const after = decide(this.get(name))
      await this.#storage.commit([{ kind: 'put', key: userKey(name), value: encodeUser(after) }])
    })
  }

  remove(name: string): Promise<void> {
    return this.#turns.run(name, () => this.#storage.commit([{ kind: 'delete', key: userKey(name) }]))
  }
}

function userKey(name: string): string {
  return `user/${name}`
}
