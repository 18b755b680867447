/**
 * Reads the entry at one Vault path, so that the plan can compare it with plenum.yaml. Only fingerprints (keyed hashes)
 * of the values are kept.
 */
import {
  comparedFields,
  foldersOfProject,
  type Hub,
  isImportedOrSynced,
  isCopy,
  isMarked,
  isMarkedFor,
  objectPath,
  pathsOfObject,
  PROJECT,
  projectFolder,
  projectNamed,
} from '../../hub/index.ts'
import { isBeingRecovered } from '../../hub/formats/marks.ts'
import { type ActualEntry, addressOf, type DesiredEntry } from '../plan/index.ts'
import { type Fingerprint, fingerprint } from '../../base/sensitive/index.ts'
import {
  readSecret,
  readSecretVersions,
  type SecretData,
  type SecretRead,
  type VaultClient,
} from '../../vault/index.ts'
import { expiryOf } from '../../vault/kv2-expiry.ts'
import type { EntryOwners } from './entry-owners.ts'
import { locate, type Located, type EntryFolder, owningFolder } from './locate.ts'
import type { ReadActualOptions } from './read-options.ts'
import { foldFields } from './source.ts'
import type { SourceTracker } from './sourced-fields.ts'

interface ReaderOptions
  extends Pick<ReadActualOptions, 'hub' | 'key' | 'undeclared' | 'handOver' | 'exactNumbers' | 'onValue' | 'signal'> {
  readonly places: readonly EntryFolder[]
  readonly sources: SourceTracker
  readonly keepers: EntryOwners
  /** Whether this Vault has team folders or is about to get them. */
  readonly hasTeams: boolean
}

const UNREAD = { version: 1, deleted: false, fields: new Map(), metadata: {}, managed: false, changedAt: 0 } as const

export function projectIn({ undeclared }: Pick<ReadActualOptions, 'undeclared'>): string | undefined {
  return typeof undeclared === 'object' ? undeclared.project : undefined
}

export class EntryReader {
  readonly #client: VaultClient
  readonly #options: ReaderOptions

  constructor(client: VaultClient, options: ReaderOptions) {
    this.#client = client
    this.#options = options
  }

  /**
   * Reads a declared entry at `path`. This may be the entry's own path, the path of one of its copies, or a path where
   * it used to be stored.
   */
  async declared(entry: DesiredEntry, path: string): Promise<ActualEntry | undefined> {
    const { hub, places, sources, keepers, undeclared = 'read', exactNumbers = false, signal } = this.#options
    const { kind, address } = entry
    const located = locate(places, path)
    if (keepers.isClosed(entry, path)) {
      const keptBy = { team: located?.team ?? '', mayBeCopy: false, mayBeGivenUp: false }
      return { ...UNREAD, kind, address, path, keptBy }
    }
    const how = { exactNumbers: exactNumbers && kind === 'secret', signal }
    const read = beforeRecovery(entry, await readSecret(this.#client, hub.vault.mount, path, how))
    if (read.kind === 'absent') return undefined
    if (read.kind === 'found') this.#options.onValue?.(path, read.data)
    const { version, customMetadata: metadata } = read
    const team = located && teamOf(hub, located)
    const managed = isMarkedFor(metadata, hub.name)
    const common = { kind, address, path, version, metadata, team, managed, expiresAt: expiryOf(read) }
    const found: ActualEntry =
      read.kind === 'deleted'
        ? { deleted: true, isRestorable: !read.destroyed, fields: new Map(), changedAt: read.changedAt, ...common }
        : {
            digest: this.#digest(read, entry.formerIds !== undefined),
            deleted: false,
            fields: this.#fingerprints(entry, read.data),
            changedAt: read.createdAt,
            liveSince: read.createdAt,
            ...common,
          }
    const keptBy = await keepers.of(entry, found, located?.team)
    if (read.kind === 'found' && !isCopy(metadata)) sources.note(keptBy === undefined ? entry.path : path, read.data)
    const isElsewhere = path !== entry.path && entry.copies?.includes(path) !== true
    if (keptBy === undefined)
      return Object.assign(found, { isHandedOver: isElsewhere && this.#options.handOver?.has(address) })
    // The entry belongs to another team, which no longer declares it. Only a plan that covers all projects may delete
    // the entry.
    return { ...found, keptBy, managed: found.managed && undeclared === 'read' }
  }

  /**
   * Reads a path that plenum.yaml does not declare as an entry. `isStranger` is true for an entry that was found in
   * one of the hub's folders. It is false for a path that a `vault` reference points to.
   */
  async undeclared(path: string, isStranger: boolean): Promise<ActualEntry | undefined> {
    const entry = isStranger ? await this.#stranger(path) : undefined
    if (this.#options.sources.has(path)) {
      const { hub, signal } = this.#options
      const read = await readSecret(this.#client, hub.vault.mount, path, { signal })
      if (read.kind === 'found') this.#options.sources.note(path, read.data)
    }
    return entry
  }

  /** Reads the entry at a path of a former ID, whichever project it belongs to. */
  former(path: string): Promise<ActualEntry | undefined> {
    return this.#stranger(path, true)
  }

  /**
   * Reads the metadata of an undeclared entry to find its owner. If Plenum manages the entry, the plan may have to
   * delete it. In that case, this method also checks whether the newest version is already deleted.
   */
  async #stranger(path: string, isRenamed = false): Promise<ActualEntry | undefined> {
    const { hub, signal } = this.#options
    const located = locate(this.#options.places, path)
    const read = await readSecretVersions(this.#client, hub.vault.mount, path, signal)
    if (located === undefined || read === undefined || read.currentVersion === 0) return undefined
    const { kind, id } = located
    const metadata = read.customMetadata
    const managed = isMarkedFor(metadata, hub.name)
    const project = projectIn(this.#options)
    if (!isRenamed && project !== undefined && !isOfProject(hub, project, path, metadata)) return undefined
    const secret = managed ? await readSecret(this.#client, hub.vault.mount, path, { signal }) : undefined
    if (secret?.kind === 'absent') return undefined
    if (secret?.kind === 'found') this.#options.onValue?.(path, secret.data)
    const version = secret?.version ?? read.currentVersion
    const newest = read.versions.at(-1)
    const isGone = newest?.destroyed === true || (newest?.deletedAt ?? Number.POSITIVE_INFINITY) <= Date.now()
    const deleted = secret?.kind === 'deleted'
    const address = addressOf(kind, id)
    const belongs = this.#options.hasTeams && !isGone ? belongingOf(hub, located, metadata) : undefined
    const digest = secret && this.#digest(secret, isRenamed)
    return {
      kind,
      address,
      path,
      version,
      deleted,
      fields: new Map(),
      metadata,
      managed,
      changedAt: read.updatedAt,
      liveSince: isGone || deleted ? undefined : newest?.createdAt,
      // Report the expiry of entries that came from Airflow. Airflow reads them even though they are undeclared.
      expiresAt: secret?.kind === 'found' && isImportedOrSynced(metadata) ? secret.expiresAt : undefined,
      digest,
      belongs,
      team: teamOf(hub, (typeof belongs === 'object' && locate(this.#options.places, belongs.path)) || located),
    }
  }

  #digest(read: SecretRead, isRenamed: boolean): Fingerprint | undefined {
    const { hasTeams, key } = this.#options
    return (hasTeams || isRenamed) && read.kind === 'found' ? fingerprint(read.data, key) : undefined
  }

  #fingerprints({ kind, external, fields }: DesiredEntry, data: SecretData): Map<string, Fingerprint> {
    if (external) return new Map()
    const taken = [...fields].filter(([, field]) => field.kind === 'same').map(([name]) => name)
    const found = foldFields(comparedFields(kind, data, fields), taken)
    return new Map([...found].map(([name, value]) => [name, fingerprint(value, this.#options.key)]))
  }
}

/** Treats a version as still deleted if an interrupted apply undeleted it, because it may contain a revoked value. */
function beforeRecovery({ fields }: DesiredEntry, read: SecretRead): SecretRead {
  if (read.kind !== 'found' || !isBeingRecovered(read.customMetadata, read.version)) return read
  if ([...fields.values()].every(({ kind }) => kind !== 'keep')) return read
  const { version, customMetadata, createdAt } = read
  return { kind: 'deleted', version, destroyed: false, changedAt: createdAt, customMetadata }
}

function teamOf({ teams }: Hub, located: Located): string | undefined {
  return teams === 'apart' ? owningFolder(located) : undefined
}

/**
 * Checks whether an entry belongs to the project. The project owns everything in its own folders, except for copies of
 * other projects' shared entries. In other folders, the entry's custom metadata names the owner.
 */
function isOfProject(hub: Hub, project: string, path: string, metadata: ActualEntry['metadata']): boolean {
  const own = hub.teams === 'apart' ? foldersOfProject(hub, project) : [projectFolder(hub, project)]
  if (own.some((folder) => path.startsWith(`${folder}/`))) return !isCopy(metadata)
  return isMarkedFor(metadata, hub.name) && projectNamed(hub, metadata[PROJECT]) === project
}

/** Returns where an undeclared entry should be stored, or undefined if it stays in place or will be deleted. */
function belongingOf(hub: Hub, { kind, id, team }: Located, metadata: ActualEntry['metadata']): ActualEntry['belongs'] {
  if (kind === 'secret') return undefined
  const isKept = isMarkedFor(metadata, hub.name) && isImportedOrSynced(metadata)
  if (isKept && hub.teams === undefined) return { path: objectPath(hub.vault, kind, id) }
  // Trust the entry's folder over the project name in its metadata. A team could forge the metadata to get an entry
  // moved into another team's folder.
  const project = isKept ? projectNamed(hub, team ?? metadata[PROJECT]) : undefined
  if (project !== undefined) return pathsOfObject(hub, kind, { id, project })
  return hub.teams === 'moving' && (isKept || !isMarked(metadata)) ? 'nowhere' : undefined
}
