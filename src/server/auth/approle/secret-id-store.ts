/**
 * Stores the secret IDs of one mount, indexed by value and by accessor.
 *
 * Invariant: a secret ID and its accessor index entry change in one commit. Logins update a secret ID's use count one
 * at a time, and each waits until the new count is stored. Concurrent logins therefore cannot exceed the use limit
 * (security statement S37). An expired secret ID is treated as absent even before `tidy` deletes it.
 */
import { LRUCache } from 'lru-cache'
import { internalError } from '../../logical/index.ts'
import { type Storage, namesInSlices, sortInSlices, type Write } from '../../storage/index.ts'
import { KeyedMutex } from '../../../base/concurrency/index.ts'
import type { Salt } from '../../token/index.ts'
import { keyedName } from './keyed-name.ts'
import type { Role } from './role.ts'
import { decodeSecretId, encodeSecretId, isExpired, type SecretId } from './secret-id.ts'

/** Maximum number of decoded secret IDs to cache. */
const CACHED = 10_000
/** Number of secret IDs to delete concurrently in a bulk removal. */
const PARALLEL = 200

/** A secret ID and its storage key. */
export interface FoundSecretId {
  readonly key: string
  readonly secretId: SecretId
}

export interface SecretIdStoreOptions {
  readonly storage: Storage
  readonly now: () => number
  /** Returns the mount's salt, which is created with the first role. */
  readonly salt: () => Salt | undefined
}

export class SecretIdStore {
  readonly #options: SecretIdStoreOptions
  readonly #turns = new KeyedMutex()
  readonly #cache = new LRUCache<string, SecretId>({ max: CACHED })

  constructor(options: SecretIdStoreOptions) {
    this.#options = options
  }

  find(role: Role, text: string): FoundSecretId | undefined {
    return this.#live(secretIdKey(role.folder, keyedName(role.key, text)))
  }

  /** Returns true if the secret ID is still stored but has expired. */
  hasExpired(role: Role, text: string): boolean {
    const secretId = this.#read(secretIdKey(role.folder, keyedName(role.key, text)))
    return secretId !== undefined && isExpired(secretId, this.#options.now())
  }

  /** Finds a secret ID by accessor across all roles of the mount. Use `isOf` to check which role owns it. */
  byAccessor(accessor: string): FoundSecretId | undefined {
    const index = this.#accessorKey(accessor)
    const rest = index === undefined ? undefined : this.#options.storage.get(index)
    return rest === undefined ? undefined : this.#live(`secret-id/${Buffer.from(rest).toString('utf8')}`)
  }

  isOf(role: Role, { key }: FoundSecretId): boolean {
    return key.startsWith(folderPrefix(role.folder))
  }

  /** Stores a new secret ID. @throws {LogicalError} 500 if the role already has this secret ID */
  register(role: Role, text: string, secretId: SecretId): Promise<void> {
    const name = keyedName(role.key, text)
    const key = secretIdKey(role.folder, name)
    return this.#turns.run(key, async () => {
      if (this.#live(key) !== undefined) throw internalError('SecretID is already registered')
      const expired = this.#read(key)
      await this.#options.storage.commit([
        ...(expired === undefined ? [] : this.#accessorRemoval(expired)),
        ...this.#accessorWrite(secretId.accessor, `${role.folder}/${name}`),
        { kind: 'put', key, value: encodeSecretId(secretId) },
      ])
      this.#cache.set(key, secretId)
    })
  }

  /**
   * Decrements the secret ID's remaining uses, and deletes the secret ID when they reach 0. Returns `undefined` if the
   * secret ID no longer exists or has no uses left.
   */
  useOnce(key: string): Promise<SecretId | undefined> {
    return this.#turns.run(key, async () => {
      const secretId = this.#live(key)?.secretId
      if (secretId === undefined || secretId.numUses === 0) return secretId
      const after = { ...secretId, numUses: secretId.numUses - 1, lastUpdatedTime: this.#options.now() }
      if (after.numUses === 0) await this.#options.storage.commit([...this.#accessorRemoval(secretId), remove(key)])
      else await this.#options.storage.commit([{ kind: 'put', key, value: encodeSecretId(after) }])
      if (after.numUses === 0) this.#cache.delete(key)
      else this.#cache.set(key, after)
      return secretId
    })
  }

  destroy({ key }: FoundSecretId): Promise<void> {
    return this.#removeIf(key, () => true)
  }

  /** Reads all of the role's secret IDs and returns their accessors, sorted. */
  async accessors({ folder }: Role): Promise<string[]> {
    const found: string[] = []
    for await (const name of namesInSlices(this.#options.storage, folderPrefix(folder))) {
      const live = this.#live(secretIdKey(folder, name))
      if (live !== undefined) found.push(live.secretId.accessor)
    }
    return sortInSlices(found)
  }

  /** Deletes all secret IDs of a deleted role. */
  removeFolder(folder: string): Promise<void> {
    return this.#removeFrom(folder, () => true)
  }

  /**
   * Deletes each secret ID that has expired, or whose role or accessor no longer exists. Then deletes the accessors
   * that have no secret ID.
   */
  async tidy(folders: ReadonlySet<string>): Promise<void> {
    const { storage, now } = this.#options
    for await (const name of namesInSlices(storage, 'secret-id/')) {
      const folder = name.slice(0, -1)
      const known = folders.has(folder)
      await this.#removeFrom(folder, (secretId) => !known || isExpired(secretId, now()) || !this.#hasAccessor(secretId))
    }
    const gone: Write[] = []
    for await (const name of namesInSlices(storage, 'accessor/')) {
      const rest = storage.get(`accessor/${name}`)
      if (rest !== undefined && storage.get(`secret-id/${Buffer.from(rest).toString('utf8')}`) === undefined) {
        gone.push(remove(`accessor/${name}`))
      }
    }
    if (gone.length > 0) await storage.commit(gone)
  }

  /**
   * Deletes each secret ID in `folder` if `shouldRemove` returns true for it. The check and the deletion run under one
   * lock. Without the lock, a request could register the same secret ID again in between, and the new record would be
   * deleted.
   */
  async #removeFrom(folder: string, shouldRemove: (secretId: SecretId) => boolean): Promise<void> {
    for (const names of this.#options.storage.pieces(folderPrefix(folder), PARALLEL)) {
      await Promise.all(names.map((name) => this.#removeIf(secretIdKey(folder, name), shouldRemove)))
    }
  }

  #removeIf(key: string, shouldRemove: (secretId: SecretId) => boolean): Promise<void> {
    return this.#turns.run(key, async () => {
      const secretId = this.#read(key)
      if (secretId === undefined || !shouldRemove(secretId)) return
      await this.#options.storage.commit([...this.#accessorRemoval(secretId), remove(key)])
      this.#cache.delete(key)
    })
  }

  #live(key: string): FoundSecretId | undefined {
    const secretId = this.#read(key)
    return secretId === undefined || isExpired(secretId, this.#options.now()) ? undefined : { key, secretId }
  }

  #read(key: string): SecretId | undefined {
    const known = this.#cache.get(key)
    if (known !== undefined) return known
    const bytes = this.#options.storage.get(key)
    if (bytes === undefined) return undefined
    const secretId = decodeSecretId(bytes)
    this.#cache.set(key, secretId)
    return secretId
  }

  #hasAccessor({ accessor }: SecretId): boolean {
    const key = this.#accessorKey(accessor)
    return key !== undefined && this.#options.storage.get(key) !== undefined
  }

  #accessorKey(accessor: string): string | undefined {
    const salt = this.#options.salt()
    return salt === undefined ? undefined : `accessor/${salt.name(accessor)}`
  }

  #accessorRemoval({ accessor }: SecretId): Write[] {
    const key = this.#accessorKey(accessor)
    return key === undefined ? [] : [remove(key)]
  }

  #accessorWrite(accessor: string, rest: string): Write[] {
    const key = this.#accessorKey(accessor)
    return key === undefined ? [] : [{ kind: 'put', key, value: Buffer.from(rest) }]
  }
}

function remove(key: string): Write {
  return { kind: 'delete', key }
}

function folderPrefix(folder: string): string {
  return `secret-id/${folder}/`
}

function secretIdKey(folder: string, name: string): string {
  return `${folderPrefix(folder)}${name}`
}
