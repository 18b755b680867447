/**
 * Reads the indexes of a hub's projects for a listing.
 *
 * Invariant: a team can write its own index, so a row counts only for an entry of that team.
 */
import {
  type DeclaredEntry,
  type Hub,
  PROJECT,
  SHARED,
  WRITTEN_VERSION,
  copyMarks,
  isProjectName,
  objectPath,
  projectNamed,
  vaultNameOf,
} from '../../hub/index.ts'
import type { Entry } from '../entries/entry.ts'
import { type IndexReading, type WholeIndex, readChangeList, readIndex } from './stored.ts'
import {
  type IndexedEntry,
  type IndexedVersion,
  MAX_CHANGES,
  WHOLE_HUB,
  indexPath,
} from '../../hub/formats/entry-index.ts'
import type { Recalled } from '../entries/inventory.ts'
import type { SecretVersions } from '../../vault/index.ts'
import type { Session } from '../entries/find.ts'
import { capabilitiesOn, locateInHub, unlessDenied } from '../apply/index.ts'
import { checkVariableKey } from '../../airflow/index.ts'
import { checkedRecord, changeRecord } from '../../hub/formats/change-records.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { owningFolder } from '../apply/locate.ts'
export interface IndexRow extends IndexedEntry {
  readonly index: WholeIndex
  readonly vaultName: string
}

export interface Indexes {
  /** By the project's name in Vault, or `WHOLE_HUB`. Lacks those that are absent, damaged or denied. */
  readonly byName: ReadonlyMap<string, WholeIndex>
  /** By the entry's path. */
  readonly rows: ReadonlyMap<string, IndexRow>
}

/** Reads the indexes of `projects`, and that of the entries without a project. @throws {VaultError} */
export async function readIndexes(
  session: IndexReading,
  projects: Hub['projects'] = session.hub.projects,
): Promise<Indexes> {
  const { hub, client, mount, signal } = session
  const ofHub = `${mount}/data/${indexPath(hub.name, WHOLE_HUB)}`
  const seesAll = (await capabilitiesOn(client, [ofHub], signal))(ofHub, 'read') !== false
  const names = [...(seesAll ? [WHOLE_HUB] : []), ...projects.map(({ name }) => vaultNameOf(hub, name))]
  const found = await mapBounded(names, client.pace, async (name) => {
    const stored = await unlessDenied(() => readIndex(session, name))
    return stored === 'hidden' || stored.index === undefined ? [] : [[name, stored.index] as const]
  })
  const byName = new Map(found.flat())
  const declared = new Map(hub.entries.map(({ path, project }) => [path, vaultNameOf(hub, project)]))
  const rows = new Map<string, IndexRow>()
  for (const [vaultName, index] of byName)
    for (const row of index.entries) {
      const located = declared.has(row.path) ? undefined : locateInHub(hub, row.path)
      const owner = declared.get(row.path) ?? (located && (owningFolder(located) ?? vaultName))
      if (owner === vaultName) rows.set(row.path, { ...row, index, vaultName })
    }
  return { byName, rows }
}

/** Returns what the index says about the entry's newest version, unless it describes another version. */
export function indexedVersion(row: IndexedEntry | undefined, { stored }: Entry): IndexedVersion | undefined {
  const newest = stored?.versions.at(-1)
  return newest && row?.newest?.version === newest.version && row.newest.at === newest.createdAt
    ? row.newest
    : undefined
}

/**
 * Returns the metadata that the indexes can supply: that of entries which had no problem at the last apply, and
 * which no command has changed since. It has only the newest version.
 * @throws {VaultError}
 */
export async function recallMetadata(session: Session, { byName, rows }: Indexes): Promise<Recalled> {
  const { hub, client } = session
  const changed = new Set<string>()
  const overflowed = new Set<string>()
  await mapBounded([...byName], client.pace, async ([name, { changesSeen }]) => {
    const list = await readChangeList(session, name)
    // A list with a lower version than the index saw was created anew.
    const newer = list.changed.filter(({ since }) => since > changesSeen || changesSeen > list.version)
    for (const { path } of newer) changed.add(path)
    if (newer.length >= MAX_CHANGES) overflowed.add(name)
  })
  const declarations = new Map(hub.entries.map((one) => [one.path, one]))
  const known = new Map<string, SecretVersions>()
  let at = Infinity
  for (const { path, newest, staleCopies, vaultName, index } of rows.values()) {
    const declared = declarations.get(path)
    if (changed.has(path) || overflowed.has(vaultName) || newest?.state !== 'there') continue
    if (newest.expiresAt !== undefined || (declared?.external === false && !newest.isMarked)) continue
    const stored = metadataOf(newest, projectNamed(hub, vaultName))
    known.set(path, stored)
    for (const copy of staleCopies?.length === 0 ? (declared?.copies ?? []) : [])
      known.set(copy, { ...stored, customMetadata: copyMarks(hub.name, path, stored.currentVersion) })
    at = Math.min(at, index.at)
  }
  return { known, at: known.size === 0 ? undefined : at }
}

function metadataOf(
  { version, at, by, record, isMarked }: IndexedVersion,
  project: string | undefined,
): SecretVersions {
  const event = { action: 'write', version, at } as const
  const checked = record && checkedRecord({ ...record }, event)
  return {
    currentVersion: version,
    updatedAt: at,
    versions: [{ version, createdAt: at, deletedAt: undefined, destroyed: false, ...(by && { createdBy: by }) }],
    customMetadata: {
      ...(checked && changeRecord(event, checked, checked.fields, checked.origin)),
      ...(project && { [PROJECT]: project }),
      ...(isMarked && { [WRITTEN_VERSION]: String(version) }),
    },
  }
}

/**
 * Adds the entries that other projects share with the hub's, for a hub that lacks those projects.
 * @throws {VaultError}
 */
export async function withSharedEntries(reading: IndexReading): Promise<Hub> {
  const { hub } = reading
  const own = new Set(hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  const shared = new Map<string, DeclaredEntry>()
  for (const [vaultName, index] of (await readIndexes(reading)).byName)
    for (const { kind, id, path, sharedBy: project } of index.shared ?? []) {
      if (kind === 'secret' || own.has(`${kind}:${id}`) || !isProjectName(project)) continue
      const at = (team?: string): string => objectPath(hub.vault, kind, id, team)
      const allowed = hub.teams === 'apart' ? [at(vaultName), at(SHARED)] : [at()]
      if (!allowed.includes(path) || checkVariableKey(id)?.severity === 'error') continue
      const { copies = [], sharedWith = [] } = shared.get(`${kind}:${id}`) ?? {}
      shared.set(`${kind}:${id}`, {
        kind,
        id,
        project,
        ...(hub.teams === 'apart' ? { path: at(project), copies: [...new Set([...copies, path])] } : { path }),
        sharedWith: [sharedWith, projectNamed(hub, vaultName) ?? vaultName].flat(),
        external: true,
        fields: new Map(),
        at: { file: hub.file, line: 1, column: 1 },
      })
    }
  return { ...hub, entries: [...hub.entries, ...shared.values()] }
}
