/**
 * Remembers revoked secrets after their versions are gone. Each project has two records in Vault, one for the entries
 * that Airflow reads and one for its service secrets (`revokedPath`):
 *
 *   {"format": 1, "key": "<32 random bytes>", "entries": {"connection:broker": ["<HMAC-SHA-256 of a value>"]}}
 *
 * An environment variable that was revoked by itself is under its field's address, `secret:PROJECT/NAME#FIELD`.
 *
 * The optional `replaced` key has the same format as `entries`. It contains the earlier secrets of entries that moved
 * without their history. Those of deleted entries are under `kind:*`, because the entry may live on under any ID.
 *
 * Invariant: a record is stored as a secret, because its digests let a reader test guesses of the values. A role may
 * read a record only if it may also read those values.
 */
import { randomBytes } from 'node:crypto'
import * as z from 'zod'
import { append } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { fingerprint, type Json, type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { type Hub, PROJECT, projectNamed, REVOKED_KINDS, revokedFolder, revokedPath } from '../../hub/index.ts'
import { listSecrets, readSecret, undeleteSecretVersion, type VaultClient, writeSecret } from '../../vault/index.ts'
import type { RevokedField } from '../../vault/kv-mount.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { unlessDenied } from '../apply/index.ts'
import { readVersionsBefore } from './history.ts'
import {
  type EntryName,
  fieldAddress,
  type Fields,
  isBarred,
  isDistinctive,
  isSecretValue,
  revocableFields,
} from './secrets.ts'
import { type CreatedEntry, type Predecessor, readReplacedSecrets, successorFinder } from './predecessors.ts'
import { locateInHub, owningFolder } from '../apply/locate.ts'
import { ignoring } from '../../vault/errors.ts'

const RECORD: z.ZodType<RevokedRecord> = z.object({
  format: z.literal(1),
  key: z.base64().length(44),
  entries: z.record(z.string(), z.array(z.string())),
  replaced: z.record(z.string(), z.array(z.string())).optional(),
})

const ANY_ID = '*'

interface RevokedRecord {
  readonly format: 1
  readonly key: string
  readonly entries: Readonly<Record<string, readonly string[]>>
  readonly replaced?: RevokedRecord['entries'] | undefined
}

type Versioned = EntryName & {
  readonly path: string
  readonly version: number
  /** True if the entry was revoked individually rather than as part of its project. */
  readonly isNamed?: boolean
  /** Set if only this field was revoked. */
  readonly field?: string
}

interface Vault {
  readonly hub: Hub
  readonly client: VaultClient
  readonly signal?: AbortSignal | undefined
}

/**
 * A list of revoked values, indexed for lookup. `entries` maps the digest of each value to the entries that had that
 * value.
 */
interface RevokedIndex {
  readonly key: string
  readonly entries: ReadonlyMap<string, readonly string[]>
  /** The digests of replaced secrets, keyed by entry. */
  readonly replaced: ReadonlyMap<string, readonly string[]>
}

/**
 * Reads the records of revoked values from one Vault. Each record is read at most once, and only when an entry is about
 * to change.
 */
export class RevokedValues {
  /**
   * The entries (`kind:id`) that were not checked for revoked values. This token may not read the list of revoked
   * values for their project.
   */
  readonly unchecked: Set<string> = new Set()
  readonly #vault: Vault
  readonly #records = new Map<string, Promise<RevokedIndex | 'hidden' | undefined>>()
  #listed: Promise<{ readonly paths: readonly string[]; readonly isComplete: boolean }> | undefined

  constructor(vault: Vault) {
    this.#vault = vault
  }

  /**
   * Returns whether the field's value was revoked. A revoked secret is recognised in any entry, so renaming an entry
   * does not bypass this check.
   * @throws {CommandError | VaultError}
   */
  async has(entry: EntryName, fields: Fields, field: string): Promise<boolean> {
    return (await this.#matches(entry, fields, field)).length > 0
  }

  /** Returns each revocation that bars a field's value. @throws {CommandError | VaultError} */
  async fieldsIn(entry: EntryName, fields: Fields): Promise<RevokedField[]> {
    const found: RevokedField[] = []
    for (const field of revocableFields(entry, fields)) {
      const matches = await this.#matches(entry, fields, field)
      found.push(...matches.filter(({ of }) => isBarred(entry, fields, field, of)))
    }
    return found
  }

  /** Returns whether this token can read any revoked value to compare the entry with. */
  async mayConcern(entry: EntryName): Promise<boolean> {
    for (const path of await this.#pathsFor(entry)) {
      const index = await this.#read(path)
      if (typeof index === 'object' && index.entries.size > 0) return true
    }
    return false
  }

  async #matches(entry: EntryName, fields: Fields, field: string): Promise<RevokedField[]> {
    const value = fields.get(field)
    if (value === undefined) return []
    const own = revokedPath(this.#vault.hub, entry)
    const address = `${entry.kind}:${entry.id}`
    const matches: RevokedField[] = []
    for (const path of await this.#pathsFor(entry)) {
      const index = await this.#read(path)
      if (index === 'hidden' && path === own && isSecretValue(entry, fields, field)) this.unchecked.add(address)
      if (typeof index !== 'object') continue
      const digest = digestOf(value, index.key)
      for (const of of index.entries.get(digest) ?? [])
        if (of === address || of === fieldAddress(entry, field) || isDistinctive(entry, fields, field))
          matches.push({ field, of, digest })
    }
    return matches
  }

  async #pathsFor(entry: EntryName): Promise<Iterable<string>> {
    const { paths, isComplete } = await (this.#listed ??= this.#list())
    return isComplete ? paths : new Set([revokedPath(this.#vault.hub, entry), ...paths])
  }

  /** Returns whether it is certain that no value was ever revoked. @throws {CommandError | VaultError} */
  async isEmpty(): Promise<boolean> {
    const { paths, isComplete } = await (this.#listed ??= this.#list())
    if (!isComplete) return false
    const indexes = await mapBounded(paths, this.#vault.client.pace, (path) => this.#read(path))
    return indexes.every((index) => index !== 'hidden' && !index?.entries.size)
  }

  /** Returns whether the entry was revoked while this version was deleted. @throws {CommandError | VaultError} */
  async hasDeleted(entry: EntryName, version: number): Promise<boolean> {
    const index = await this.#read(revokedPath(this.#vault.hub, entry))
    return typeof index === 'object' && index.entries.has(digestOf(deletedVersion(entry, version), index.key))
  }

  /**
   * Checks whether the field has an old secret from a version history that a move or a deletion left behind.
   *
   * `formerId` is the entry's previous ID. It comes from custom metadata, so the entry's team could forge it. With
   * `teams: apart`, only that team's own digests are searched for deleted entries, and for a `formerId` that is in use.
   * A free ID reveals no more than declaring it would.
   * @throws {CommandError | VaultError}
   */
  async wasLeftBehind(entry: EntryName, formerId: string | undefined, fields: Fields, field: string): Promise<boolean> {
    const { hub } = this.#vault
    const value = fields.get(field)
    if (value === undefined) return false
    const isFree =
      formerId !== undefined &&
      formerId !== ANY_ID &&
      entry.kind !== 'secret' &&
      hub.onlyFor === undefined &&
      !hub.broken?.length &&
      !hub.entries.some(({ id }) => id === formerId)
    for (const path of (await (this.#listed ??= this.#list())).paths) {
      const index = await this.#read(path)
      if (typeof index !== 'object') continue
      const digest = digestOf(value, index.key)
      const isOwn = hub.teams !== 'apart' || path === revokedPath(hub, entry)
      const ids = (isOwn || isFree) && formerId !== undefined ? [entry.id, formerId] : [entry.id]
      if (isOwn && isDistinctive(entry, fields, field)) ids.push(ANY_ID)
      if (ids.some((id) => index.replaced.get(`${entry.kind}:${id}`)?.includes(digest))) return true
    }
    return false
  }

  async #list(): Promise<{ readonly paths: readonly string[]; readonly isComplete: boolean }> {
    const { hub, client, signal } = this.#vault
    const lists = await mapBounded(REVOKED_KINDS, 2, async (kind) => {
      const folder = revokedFolder(hub, kind)
      const names = await unlessMissing(() => listSecrets(client, hub.vault.mount, folder, signal))
      return names === 'hidden' ? undefined : (names ?? []).map((name) => `${folder}/${name}`)
    })
    return { paths: lists.flatMap((paths) => paths ?? []), isComplete: !lists.includes(undefined) }
  }

  #read(path: string): Promise<RevokedIndex | 'hidden' | undefined> {
    const reading = this.#records.get(path) ?? unlessMissing(() => readIndex(this.#vault, path))
    this.#records.set(path, reading)
    return reading
  }
}

/**
 * Records the secrets of these entries as revoked. Covers every readable version.
 * @throws {CommandError | VaultError}
 */
export function recordRevoked(vault: Vault, entries: readonly Versioned[]): Promise<void> {
  return addDigests(vault, entries, 'entries')
}

/**
 * Records the secrets of entries that are about to move without their version history.
 * @throws {CommandError | VaultError}
 */
export function recordLeftBehind(vault: Vault, entries: readonly Versioned[]): Promise<void> {
  return addDigests(vault, entries, 'replaced')
}

/** Records the secrets that were replaced in entries that are about to be deleted. @throws {CommandError | VaultError} */
export async function recordDeleted(
  vault: Vault,
  entries: readonly Predecessor[],
  created: readonly CreatedEntry[],
): Promise<void> {
  const { hub, client, signal } = vault
  const byRecord: ValuesByRecord = new Map()
  const kv = kvMount(client, hub.vault.mount, { signal })
  const successorsOf = successorFinder(kv, created)
  await mapBounded(entries, client.pace, async (entry) => {
    const { kind, path } = entry
    const replaced = await readReplacedSecrets(kv, [entry])
    if (replaced.size === 0) return
    const located = locateInHub(hub, path)
    const owner = (located && owningFolder(located)) ?? (await kv.readState(path)).marks[PROJECT]
    const record = revokedPath(hub, { kind, project: projectNamed(hub, owner) })
    const successors = await successorsOf(entry)
    for (const { value } of replaced.values()) {
      append(byRecord, record, [`${kind}:${ANY_ID}`, value])
      // As in a move, the digests follow the entry to its new team.
      for (const one of successors)
        for (const id of [one.id, ANY_ID]) append(byRecord, revokedPath(hub, one), [`${one.kind}:${id}`, value])
    }
  })
  await writeDigests(vault, byRecord, 'replaced')
}

type ValuesByRecord = Map<string, (readonly [address: string, value: Sensitive<Json>])[]>

async function addDigests(vault: Vault, entries: readonly Versioned[], part: 'entries' | 'replaced'): Promise<void> {
  const { hub, client, signal } = vault
  const kv = kvMount(client, hub.vault.mount, { signal })
  const byRecord: ValuesByRecord = new Map()
  await mapBounded(entries, client.pace, async (entry) => {
    const readable = await readVersionsBefore(kv, entry, { path: entry.path, version: entry.version + 1 })
    if (entry.field !== undefined) {
      const { field } = entry
      for (const value of readable.flatMap(({ fields }) => fields.get(field) ?? []))
        if (value.reveal() !== '') append(byRecord, revokedPath(hub, entry), [fieldAddress(entry, field), value])
      return
    }
    const numbers = new Set(readable.map(({ version }) => version))
    // A recovery searches from the newest version down, so it is enough to record the first unreadable one.
    let unread = entry.version
    while (numbers.has(unread)) unread -= 1
    if (part === 'entries' && unread > 0)
      append(byRecord, revokedPath(hub, entry), [`${entry.kind}:${entry.id}`, deletedVersion(entry, unread)])
    for (const { fields } of readable) {
      // If no field of a named secret stands out, each one counts, as if it had been revoked by itself.
      const isPlain = entry.kind === 'secret' && ![...fields.keys()].some((one) => isDistinctive(entry, fields, one))
      for (const [field, value] of fields) {
        const isRevoked =
          entry.isNamed === true ? revocableFields(entry, fields).includes(field) : isSecretValue(entry, fields, field)
        const address = entry.isNamed === true && isPlain ? fieldAddress(entry, field) : `${entry.kind}:${entry.id}`
        if (isRevoked) append(byRecord, revokedPath(hub, entry), [address, value])
      }
    }
  })
  await writeDigests(vault, byRecord, part)
}

async function writeDigests(vault: Vault, byRecord: ValuesByRecord, part: 'entries' | 'replaced'): Promise<void> {
  const { hub, client, signal } = vault
  for (const [path, values] of byRecord) {
    const { version, record } = await readRecord(vault, path, true)
    const key = record?.key ?? randomBytes(32).toString('base64')
    const digests = new Map(Object.entries(record?.[part] ?? {}))
    const before = [...digests.values()].flat().length
    for (const [address, value] of values)
      digests.set(address, [...new Set([...(digests.get(address) ?? []), digestOf(value, key)])])
    if ([...digests.values()].flat().length === before) continue
    const data = sensitive({
      format: 1,
      key,
      entries: record?.entries ?? {},
      ...leftBehindIn(record),
      [part]: Object.fromEntries(digests),
    })
    await writeSecret(client, hub.vault.mount, path, data, version, signal)
  }
}

/** A placeholder for the values of a deleted version, which cannot be read. */
function deletedVersion({ kind, id }: EntryName, version: number): Sensitive<Json> {
  return sensitive({ deleted: `${kind}:${id}`, version })
}

/** The records of revoked values, keyed by path. */
export type RevokedRecords = Sensitive<ReadonlyMap<string, RevokedRecord>>

/** Reads all records of revoked values, before a restore replaces them. @throws {CommandError | VaultError} */
export async function readRevokedRecords(vault: Vault): Promise<RevokedRecords> {
  const { hub, client, signal } = vault
  const records = new Map<string, RevokedRecord>()
  for (const folder of REVOKED_KINDS.map((kind) => revokedFolder(hub, kind)))
    for (const name of await listSecrets(client, hub.vault.mount, folder, signal)) {
      const { record } = await readRecord(vault, `${folder}/${name}`, true)
      if (record !== undefined) records.set(`${folder}/${name}`, record)
    }
  return sensitive(records)
}

/**
 * Merges the digests in `records` into Vault's lists of revoked values. Existing digests are kept. Skips a list if its
 * HMAC key differs from the key in `records`, and returns the paths of the skipped lists.
 */
export async function mergeRevokedRecords(vault: Vault, records: RevokedRecords): Promise<string[]> {
  const { hub, client, signal } = vault
  const left: string[] = []
  for (const [path, { key, entries }] of records.reveal()) {
    const { version, record } = await readRecord(vault, path, true)
    if (record !== undefined && record.key !== key) {
      left.push(path)
      continue
    }
    const digests = new Map(Object.entries(record?.entries ?? {}))
    for (const [address, added] of Object.entries(entries))
      digests.set(address, [...new Set([...(digests.get(address) ?? []), ...added])])
    const data = sensitive({ ...leftBehindIn(record), format: 1, key, entries: Object.fromEntries(digests) })
    await writeSecret(client, hub.vault.mount, path, data, version, signal)
  }
  return left
}

/** Allows the values with these digests again, where they were revoked under one of the addresses. */
export async function forgetRevoked(
  vault: Vault,
  addresses: readonly string[],
  digests: ReadonlySet<string>,
): Promise<void> {
  const { hub, client, signal } = vault
  for (const path of (await readRevokedRecords(vault)).reveal().keys()) {
    const { version, record } = await readRecord(vault, path, true)
    if (record === undefined || !addresses.some((one) => one in record.entries)) continue
    const entries = Object.entries(record.entries)
      .map(([of, all]) => [of, addresses.includes(of) ? all.filter((one) => !digests.has(one)) : all] as const)
      .filter(([, left]) => left.length > 0)
    const data = sensitive({
      ...leftBehindIn(record),
      format: 1,
      key: record.key,
      entries: Object.fromEntries(entries),
    })
    await writeSecret(client, hub.vault.mount, path, data, version, signal)
  }
}

function leftBehindIn(record: RevokedRecord | undefined): { replaced?: RevokedRecord['entries'] } {
  return record?.replaced === undefined ? {} : { replaced: record.replaced }
}

/**
 * Returns a digest, truncated to 128 bits to save space. About 15,000 digests then fit in one Vault secret, along with
 * up to 10,000 entry IDs.
 */
function digestOf(value: Sensitive<Json>, key: string): string {
  return fingerprint(value, sensitive(Buffer.from(key, 'base64'))).slice(0, 32)
}

async function readIndex(vault: Vault, path: string): Promise<RevokedIndex | undefined> {
  const { record } = await readRecord(vault, path)
  if (record === undefined) return undefined
  const entries = new Map<string, string[]>()
  for (const [address, digests] of Object.entries(record.entries))
    for (const digest of digests) append(entries, digest, address)
  return { key: record.key, entries, replaced: new Map(Object.entries(record.replaced ?? {})) }
}

/**
 * Reads one record of revoked values. With `mayUndelete`, an expired record is undeleted first, so that it does not
 * block a revocation or a restore.
 */
async function readRecord(
  { hub, client, signal }: Vault,
  path: string,
  mayUndelete = false,
): Promise<{ readonly version: number; readonly record?: RevokedRecord }> {
  const read = await readSecret(client, hub.vault.mount, path, { signal })
  if (read.kind === 'deleted' && read.isExpired === true && !read.destroyed) {
    // If the list of revoked values has expired, undelete it or fail. Treating it as empty would allow revoked values
    // to be written again.
    const undelete = () => undeleteSecretVersion(client, hub.vault.mount, path, read.version, signal)
    if (mayUndelete && (await unlessDenied(undelete)) !== 'hidden') return readRecord({ hub, client, signal }, path)
    throw new CommandError('vault-versions-expire', `the record of revoked values at ${visible(path)} has expired`, {
      hint: `turn delete_version_after off, then run \`vault kv undelete -mount=${hub.vault.mount} -versions=${read.version} ${visible(path)}\``,
    })
  }
  if (read.kind !== 'found') return { version: read.kind === 'absent' ? 0 : read.version }
  const parsed = RECORD.safeParse(read.data.reveal())
  if (parsed.success) return { version: read.version, record: parsed.data }
  throw new CommandError(
    'revoked-values-unreadable',
    `${visible(path)} is not a valid record of revoked values (expected format 1)`,
    {
      hint: 'upgrade Plenum, or restore the previous version with `vault kv rollback`',
    },
  )
}

/** Runs a read. Returns undefined if the mount does not exist yet, or 'hidden' if access is denied. */
function unlessMissing<T>(read: () => Promise<T>): Promise<T | 'hidden' | undefined> {
  return unlessDenied(read).catch(ignoring('vault-not-found'))
}
