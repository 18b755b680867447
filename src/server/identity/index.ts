/**
 * Identity entities. An entity represents everyone who logs in under one name at one auth mount. Only the parts that
 * logins and policy templates need are implemented.
 *
 * Invariant: each login name (as normalized by the auth method) maps to the same entity for as long as its mount exists
 * (security statement S54). The entity is created on the first login and is stored before any token that refers to it
 * is stored.
 *
 * The rest of Vault's identity engine is not implemented. Entities cannot be viewed, merged, disabled or given policies
 * or metadata, and there are no groups.
 *
 *     alias/<accessor of the mount>/<SHA-256 of the name>   { "version": 1, "name", "entity": <id> }
 *     entity/<id>                  { "version": 2, "name", "creationTime": <unix ms>, "aliases": [{ "accessor", "name" }] }
 *
 * A version 1 entity record does not list its aliases, so they are found by scanning all aliases.
 */
import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { KeyedMutex } from '../../base/concurrency/index.ts'
import type { LoginName } from '../logical/index.ts'
import type { Storage, Write } from '../storage/index.ts'

export interface EntitiesOptions {
  /** A storage view used only for entities. */
  readonly storage: Storage
  /** Unix milliseconds. */
  readonly now: () => number
  readonly uuid: () => string
}

/** The maximum number of entities and login names to cache in memory. */
const MAX_CACHED_ENTITIES = 10_000
const ALIAS_VERSION = 1
const ENTITY_VERSION = 2

/** An entity as seen by policy templates. The same object is reused until the entity changes. */
export interface Entity {
  readonly id: string
  /** A generated name such as `entity_3f9a01bc`, in the format that Vault uses for unnamed entities. */
  readonly name: string
  readonly metadata: Readonly<Record<string, string>>
  readonly aliases: readonly EntityAlias[]
  readonly groups: readonly never[]
}
export interface EntityAlias {
  readonly mountAccessor: string
  readonly id: string
  /** The login name, as normalized by the auth method. */
  readonly name: string
  readonly metadata: Readonly<Record<string, string>>
  readonly customMetadata: Readonly<Record<string, string>>
}

export class Entities {
  readonly #options: EntitiesOptions
  readonly #entities = new LRUCache<string, Entity>({ max: MAX_CACHED_ENTITIES })
  readonly #known = new LRUCache<string, string>({ max: MAX_CACHED_ENTITIES })
  readonly #turns = new KeyedMutex()

  constructor(options: EntitiesOptions) {
    this.#options = options
  }

  /** Returns the entity ID for a login name, creating the entity on the first login. */
  of(name: LoginName): string | Promise<string> {
    const key = aliasKey(name)
    return this.#find(key) ?? this.#turns.run(key, () => this.#find(key) ?? this.#make(key, name))
  }

  /**
   * Returns the entity, or `undefined` if the ID is empty or unknown.
   * @throws {IdentityRecordError} if the stored record cannot be read
   */
  byId(id: string): Entity | undefined {
    if (id === '') return undefined
    const known = this.#entities.get(id)
    if (known !== undefined) return known
    const bytes = this.#options.storage.get(`entity/${id}`)
    if (bytes === undefined) return undefined
    const { name, aliases } = decodeEntity(bytes)
    const entity: Entity = {
      id,
      name,
      metadata: NO_METADATA,
      // Omit aliases whose mount has been removed.
      aliases: (aliases ?? this.#aliasesOf(id)).filter((alias) => this.#find(aliasKey(alias)) === id).map(showAlias),
      groups: [],
    }
    this.#entities.set(id, entity)
    return entity
  }

  /** Deletes the aliases of a removed mount. The entities are kept, because the audit log refers to them. */
  async forgetMount(accessor: string): Promise<void> {
    const prefix = `alias/${accessor}/`
    const keys = this.#options.storage.list(prefix).map((name) => prefix + name)
    if (keys.length > 0) await this.#options.storage.commit(keys.map((key) => ({ kind: 'delete', key })))
    for (const key of keys) this.#known.delete(key)
    this.#entities.clear()
  }

  #find(key: string): string | undefined {
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const bytes = this.#options.storage.get(key)
    if (bytes === undefined) return undefined
    const { entity } = decodeAlias(bytes)
    this.#known.set(key, entity)
    return entity
  }

  #aliasesOf(id: string): LoginName[] {
    const { storage } = this.#options
    return storage.list('alias/').flatMap((folder) =>
      storage.list(`alias/${folder}`).flatMap((leaf) => {
        const bytes = storage.get(`alias/${folder}${leaf}`)
        if (bytes === undefined) return []
        const { entity, name } = decodeAlias(bytes)
        return entity === id ? [{ accessor: folder.slice(0, -1), alias: name }] : []
      }),
    )
  }

  async #make(key: string, { accessor, alias }: LoginName): Promise<string> {
    const { storage, now, uuid } = this.#options
    const id = uuid()
    const name = `entity_${id.slice(0, 8)}`
    await storage.commit([
      put(`entity/${id}`, {
        version: ENTITY_VERSION,
        name,
        creationTime: now(),
        aliases: [{ accessor, name: alias }],
      }),
      put(key, { version: ALIAS_VERSION, name: alias, entity: id }),
    ])
    this.#known.set(key, id)
    return id
  }
}

/** Thrown when a stored entity or alias cannot be read. The login then fails. */
export class IdentityRecordError extends Error {
  readonly code = 'identity-record'
}

/**
 * Returns the storage key of an alias. The name is hashed because it may be too long for a key and may contain any
 * character.
 */
function aliasKey({ accessor, alias }: LoginName): string {
  return `alias/${accessor}/${createHash('sha256').update(alias).digest('hex')}`
}

function put(key: string, record: object): Write {
  return { kind: 'put', key, value: Buffer.from(JSON.stringify(record)) }
}

const NO_METADATA: Readonly<Record<string, string>> = Object.freeze(Object.create(null) as Record<string, string>)

function showAlias(alias: LoginName): EntityAlias {
  return {
    mountAccessor: alias.accessor,
    id: aliasId(alias),
    name: alias.alias,
    metadata: NO_METADATA,
    customMetadata: NO_METADATA,
  }
}

/**
 * Returns the ID of an alias, formatted as a UUID. The ID is derived from the mount accessor and the name, so it does
 * not need to be stored.
 */
function aliasId(alias: LoginName): string {
  const hex = createHash('sha256')
    .update(`alias id ${aliasKey(alias)}`)
    .digest('hex')
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join('-')
}

function decodeAlias(bytes: Uint8Array): { readonly name: string; readonly entity: string } {
  const alias = JSON.parse(Buffer.from(bytes).toString('utf8')) as { version: number; name: string; entity: string }
  if (alias.version !== ALIAS_VERSION)
    throw new IdentityRecordError(`a stored alias has format version ${alias.version}, expected ${ALIAS_VERSION}`)
  return alias
}

/** Decodes a stored entity. `aliases` is `undefined` for a version 1 record. */
function decodeEntity(bytes: Uint8Array): { readonly name: string; readonly aliases: LoginName[] | undefined } {
  const { version, name, aliases } = JSON.parse(Buffer.from(bytes).toString('utf8')) as {
    version: number
    name: string
    aliases?: { accessor: string; name: string }[]
  }
  if (version !== 1 && version !== ENTITY_VERSION)
    throw new IdentityRecordError(`a stored entity has format version ${version}, expected ${ENTITY_VERSION}`)
  return { name, aliases: aliases?.map((alias) => ({ accessor: alias.accessor, alias: alias.name })) }
}
