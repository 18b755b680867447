/**
 * The mount table, which maps path prefixes to backends.
 *
 * Invariant: a mount is persisted before it is served. A mount is removed from the table before its data is deleted. At
 * worst, a crash leaves unreachable data. Mount paths end in `/` and never overlap each other or the built-in mounts
 * (security statement S41).
 */
import { invalidRequest, LogicalError } from '../logical/index.ts'
import type { Backend } from '../logical/index.ts'
import { INHERIT, type MountConfig } from '../engines/system/index.ts'
import type { Storage } from '../storage/index.ts'
import { KeyedMutex } from '../../base/concurrency/index.ts'

export type MountClass = 'secret' | 'auth' | 'system'

/** A mount as it is stored. TTLs are in seconds, and 0 inherits the system value. */
export interface MountEntry {
  /** The mount path, for example `secret/` or `auth/approle/`. */
  readonly path: string
  readonly class: MountClass
  readonly type: string
  readonly uuid: string
  readonly accessor: string
  readonly description: string
  readonly local: boolean
  readonly sealWrap: boolean
  readonly externalEntropyAccess: boolean
  readonly options: Readonly<Record<string, string>> | null
  readonly config: MountConfig
}

export interface Mounted {
  readonly entry: MountEntry
  readonly backend: Backend
}

/**
 * The table is stored at `core/mounts` as `{"version":1,"mounts":[MountEntry, ...],"tuned":[MountEntry, ...]}`. `tuned`
 * lists the built-in mounts that were tuned. Only their tunable fields are read back.
 */
const TABLE_KEY = 'mounts'
const TABLE_VERSION = 1

/** The built-in mounts, which always exist and are not stored in the table's `mounts` list. */
const FIXED: ReadonlySet<string> = new Set(['sys/', 'cubbyhole/', 'auth/token/'])
const RESERVED = ['sys/', 'auth/token/', 'cubbyhole/', 'identity/', 'audit/']

type NewMount = Omit<MountEntry, 'uuid' | 'accessor'>
type Changes = Partial<Pick<MountEntry, 'description' | 'config' | 'options'>>

/**
 * A mount entry as written by any Plenum version. Settings added in later versions may be missing and get their
 * defaults.
 */
type StoredEntry = Omit<MountEntry, 'local' | 'sealWrap' | 'externalEntropyAccess' | 'config'> &
  Partial<Pick<MountEntry, 'local' | 'sealWrap' | 'externalEntropyAccess'>> & { readonly config: Partial<MountConfig> }

/** Thrown if the stored mount table cannot be loaded. The server then stays sealed. */
export class MountTableError extends Error {
  readonly code = 'mount-table'
}

export interface MountTableOptions {
  /** The storage view for `core/`. */
  readonly storage: Storage
  /** Creates a mount's backend. Returns `undefined` for an unsupported type. */
  readonly create: (entry: MountEntry) => Backend | undefined
  /** Deletes all of a mount's data. */
  readonly erase: (entry: MountEntry) => Promise<void>
  readonly random: (bytes: number) => Buffer
  readonly uuid: () => string
}

export class MountTable {
  readonly #options: MountTableOptions
  readonly #mounts = new Map<string, Mounted>()
  /** Changes run one at a time, because all mounts are stored in a single document. */
  readonly #turns = new KeyedMutex()
  /** Paths of the built-in mounts that have been tuned. */
  readonly #tuned = new Set<string>()
  #longest = 0

  constructor(options: MountTableOptions) {
    this.#options = options
  }

  /** Reads the table and starts every backend in it. */
  load(): void {
    const bytes = this.#options.storage.get(TABLE_KEY)
    if (bytes === undefined) return
    const table = JSON.parse(Buffer.from(bytes).toString('utf8')) as {
      version: number
      mounts: StoredEntry[]
      tuned?: StoredEntry[]
    }
    if (table.version !== TABLE_VERSION) {
      throw new MountTableError(
        `the mount table has format version ${table.version}, but this server supports version ${TABLE_VERSION}: use the Plenum version that wrote it`,
      )
    }
    for (const stored of table.mounts) {
      const entry = completed(stored)
      const backend = this.#options.create(entry)
      if (backend === undefined) {
        throw new MountTableError(
          `mount ${entry.path} has type ${entry.type}, which this server does not support: use the Plenum version that created it`,
        )
      }
      this.#serve({ entry, backend })
    }
    for (const stored of table.tuned ?? []) {
      const fixed = this.#mounts.get(stored.path)
      if (fixed === undefined || isStored(fixed.entry)) continue
      const { description, config } = completed(stored)
      this.#tuned.add(stored.path)
      this.#serve({ entry: { ...fixed.entry, description, config }, backend: fixed.backend })
    }
  }

  /** Adds a built-in mount. Call this before `load`. The mount itself is not stored, but its tuned settings are. */
  addFixed(entry: MountEntry, backend: Backend): void {
    this.#serve({ entry, backend })
  }

  /** Finds the mount whose path is the longest prefix of `path`. A bare `secret` matches the mount `secret/`. */
  route(path: string): { readonly mounted: Mounted; readonly rest: string } | undefined {
    let end = Math.min(path.length, this.#longest)
    while (end > 0) {
      const slash = path.lastIndexOf('/', end - 1)
      if (slash === -1) break
      const mounted = this.#mounts.get(path.slice(0, slash + 1))
      if (mounted !== undefined) return { mounted, rest: path.slice(slash + 1) }
      end = slash
    }
    const bare = path.endsWith('/') ? undefined : this.#mounts.get(`${path}/`)
    return bare === undefined ? undefined : { mounted: bare, rest: '' }
  }

  get(path: string): Mounted | undefined {
    return this.#mounts.get(path)
  }

  /** Returns either the auth mounts or the non-auth mounts, depending on `wanted`. The result is sorted by path. */
  list(wanted: 'auth' | 'secret'): MountEntry[] {
    return [...this.#mounts.values()]
      .map(({ entry }) => entry)
      .filter((entry) => (entry.class === 'auth') === (wanted === 'auth'))
      .sort((a, b) => (a.path < b.path ? -1 : 1))
  }

  /** @throws {LogicalError} if the path is in use, overlaps another mount or is reserved, or if the type is unknown. */
  enable(mount: NewMount): Promise<void> {
    return this.#turns.run(TABLE_KEY, () => this.#enable(mount))
  }

  async #enable(mount: NewMount): Promise<void> {
    this.#checkFree(mount)
    const { random, uuid, create } = this.#options
    const entry: MountEntry = {
      ...mount,
      uuid: uuid(),
      accessor: `${mount.class === 'auth' ? 'auth_' : ''}${mount.type}_${random(4).toString('hex')}`,
    }
    const backend = create(entry)
    if (backend === undefined) throw invalidRequest(`plugin not found in the catalog: ${mount.type}`)
    await this.#store([...this.#stored(), entry])
    this.#serve({ entry, backend })
  }

  /** @throws {LogicalError} if the path is invalid, reserved, or in use. */
  #checkFree({ path, class: of }: Pick<MountEntry, 'path' | 'class'>): void {
    if (!/^[^\s/]+(?:\/[^\s/]+)*\/$/.test(path))
      throw invalidRequest('mount path must not be empty or contain whitespace')
    const shown = of === 'auth' ? path.slice('auth/'.length) : path
    if (RESERVED.some((reserved) => path.startsWith(reserved)) || (of === 'secret' && path.startsWith('auth/'))) {
      throw new LogicalError('permission-denied', `cannot mount "${shown}"`, 'bare')
    }
    for (const taken of this.#mounts.keys()) {
      if (taken.startsWith(path) || path.startsWith(taken))
        throw invalidRequest(`path is already in use at ${shown === path ? taken : taken.slice('auth/'.length)}`)
    }
  }

  /**
   * Removes a mount and its data, if the mount exists. The mount first stops serving requests. Then the `before`
   * callback runs, and finally the mount is removed from the stored table.
   * @throws {LogicalError} if the mount is built in.
   */
  disable(path: string, refusal: string, before: () => Promise<void> = nothing): Promise<void> {
    return this.#turns.run(TABLE_KEY, async () => {
      const mounted = this.#mounts.get(path)
      if (mounted === undefined) return
      if (!isStored(mounted.entry)) throw invalidRequest(refusal)
      this.#mounts.delete(path)
      try {
        await before()
        await this.#store(this.#stored())
      } catch (error) {
        // The removal failed, so resume serving the mount.
        this.#mounts.set(path, mounted)
        throw error
      }
      await this.#options.erase(mounted.entry)
    })
  }

  /** Updates a mount. `decide` is called with the current entry while the table lock is held. */
  change(path: string, decide: (entry: MountEntry) => Changes): Promise<void> {
    return this.#turns.run(TABLE_KEY, () => this.#change(path, decide))
  }

  async #change(path: string, decide: (entry: MountEntry) => Changes): Promise<void> {
    const mounted = this.#mounts.get(path)
    if (mounted === undefined) return
    const entry = { ...mounted.entry, ...decide(mounted.entry) }
    if (mounted.backend.retire === undefined || versionOf(entry) === versionOf(mounted.entry)) {
      await this.#storeChanged(entry)
      this.#serve({ entry, backend: mounted.backend })
    } else {
      await this.#upgrade(mounted, entry)
    }
  }

  /** Switches a mount to another engine version, which takes over the existing data. */
  async #upgrade(before: Mounted, entry: MountEntry): Promise<void> {
    const { create } = this.#options
    const backend = create(entry)
    if (backend === undefined) throw invalidRequest(`plugin not found in the catalog: ${entry.type}`)
    try {
      await before.backend.retire?.()
      await this.#storeChanged(entry)
    } catch (error) {
      // The upgrade failed, and the old backend may already have stopped accepting requests. Recreate that backend to
      // keep the mount working.
      this.#serve({ entry: before.entry, backend: create(before.entry) ?? before.backend })
      throw error
    }
    this.#serve({ entry, backend })
    await backend.takeOver?.()
  }

  async #storeChanged(entry: MountEntry): Promise<void> {
    const { path } = entry
    const others = this.#stored().filter((other) => other.path !== path)
    if (isStored(entry)) return this.#store([...others, entry])
    await this.#store(others, [...this.#changedFixed().filter((other) => other.path !== path), entry])
    this.#tuned.add(path)
  }

  #changedFixed(): MountEntry[] {
    return [...this.#mounts.values()].map(({ entry }) => entry).filter(({ path }) => this.#tuned.has(path))
  }

  #serve(mounted: Mounted): void {
    this.#mounts.set(mounted.entry.path, mounted)
    this.#longest = Math.max(this.#longest, mounted.entry.path.length)
  }

  #stored(): MountEntry[] {
    return [...this.#mounts.values()].map(({ entry }) => entry).filter(isStored)
  }

  #store(mounts: readonly MountEntry[], tuned: readonly MountEntry[] = this.#changedFixed()): Promise<void> {
    const value = Buffer.from(JSON.stringify({ version: TABLE_VERSION, mounts, tuned }))
    return this.#options.storage.commit([{ kind: 'put', key: TABLE_KEY, value }])
  }
}

function nothing(): Promise<void> {
  return Promise.resolve()
}

function versionOf({ options }: MountEntry): string | undefined {
  return options?.['version']
}

function completed(stored: StoredEntry): MountEntry {
  return {
    ...stored,
    local: stored.local ?? false,
    sealWrap: stored.sealWrap ?? false,
    externalEntropyAccess: stored.externalEntropyAccess ?? false,
    config: { ...INHERIT, ...stored.config },
  }
}

function isStored(entry: MountEntry): boolean {
  return !FIXED.has(entry.path)
}
