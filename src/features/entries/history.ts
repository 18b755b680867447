/** Lists who changed what: the versions of one entry, or the recent changes in a hub. No values are read. */
import { entryFoldersOf } from '../../core/apply/index.ts'
import { type Entry } from '../../core/entries/entry.ts'
import { findWhole } from '../../core/entries/env-vars.ts'
import { entryMissingError, type EntryOptions, inSession, type Session } from '../../core/entries/find.ts'
import { type Survey, surveyEntries } from '../../core/entries/inventory.ts'
import type { EntrySummary } from '../../core/entries/summary.ts'
import {
  type Authorship,
  authorshipOf,
  firstWrite,
  isSameCopy,
  readWriters,
  type Trace,
  traceOfDeletion,
  traceOfWrite,
  type Writer,
  writerOf as unresolvedWriter,
} from '../../core/entries/writers.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { foldersOfProject, type Hub } from '../../hub/index.ts'
import type { SecretVersion, SecretVersions } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'
import { readIndexes, recallMetadata } from '../../core/entry-index/index.ts'

const DEFAULT_CHANGES = 20

export interface EntryVersion extends Authorship {
  readonly version: number
  readonly state: 'current' | 'kept' | 'deleted' | 'destroyed'
  /** Set if this version was deleted or expired while it was the newest one. */
  readonly deletion?: VersionChange
}

export interface VersionChange extends Writer {
  /**
   * `expired`: deleted by `delete_version_after`. `copied`: copied to this path by a rename, move, promotion or
   * restore.
   */
  readonly action: 'created' | 'updated' | 'copied' | 'deleted' | 'expired'
  /** The time of the change, in ISO 8601 format. */
  readonly at: string
}

export interface HubChange extends Pick<EntrySummary, 'kind' | 'id' | 'project' | 'path' | 'envVar'>, VersionChange {
  readonly version: number
}

export interface HubHistory {
  /** Sorted newest first. */
  readonly changes: readonly HubChange[]
  /** The number of matching changes, including those beyond the limit. */
  readonly total: number
  /**
   * The folders (ending in `/`) and entries that the token cannot read. Changes to them may be missing from `changes`.
   */
  readonly unreadable: readonly string[]
}

export interface HistoryFilter {
  readonly project?: string | undefined
  /** Include only changes since this time, in Unix milliseconds. */
  readonly since?: number | undefined
  /** The maximum number of changes to return. Defaults to 20. */
  readonly limit?: number | undefined
  /** Reads the published indexes instead of sending many requests. Changes made outside Plenum may then be missing. */
  readonly usesIndexes?: boolean | undefined
}

interface StoredChange {
  readonly action: VersionChange['action']
  readonly version: number
  readonly at: number
  readonly trace: Trace
}

/** Returns the versions of an entry, newest first. @throws {CommandError | VaultError} */
export function entryHistory(hub: OpenHub, name: string, options: EntryOptions): Promise<EntryVersion[]> {
  return inSession(hub, options, 'look', async (session) => {
    const entry = await findWhole(session, name, 'history')
    if (entry.stored === undefined) throw entryMissingError(session, entry)
    return versionsOf(session, entry)
  })
}

/** @throws {VaultError} */
export async function versionsOf(session: Session, entry: Entry): Promise<EntryVersion[]> {
  const { stored } = entry
  if (stored === undefined) return []
  const traces = changesOf(entry).map(({ trace }) => trace)
  const writerOf = await readWriters(session, traces)
  return stored.versions.toReversed().map((one, index) => {
    const deletion = deletionOf(stored, one)
    return {
      version: one.version,
      ...authorshipOf(stored, one, writerOf),
      state: index === 0 && stateOf(one) === 'kept' ? 'current' : stateOf(one),
      ...(deletion && { deletion: toVersionChange(deletion, writerOf) }),
    }
  })
}

/** @throws {CommandError | VaultError} */
export async function hubHistory(hub: OpenHub, options: EntryOptions & HistoryFilter): Promise<HubHistory> {
  const { project, since = 0, limit = DEFAULT_CHANGES } = options
  if (project !== undefined) requireProject(hub.hub, project)
  return inSession(hub, options, 'look', async (session) => {
    const recall = async () => recallMetadata(session, await readIndexes(session))
    const survey = await surveyEntries(session, options.usesIndexes ? { recall } : {})
    const all = survey.entries
      .filter((entry) => project === undefined || entry.project === project)
      .flatMap((entry) => changesOf(entry).map((change) => ({ entry, ...change })))
      .filter(({ at }) => at >= since)
      .sort((a, b) => a.at - b.at)
      .reverse()
    const recent = all.slice(0, limit)
    const traces = recent.map(({ trace }) => trace)
    const writerOf = await readWriters(session, traces)
    const changes = recent.map((change) => {
      const { kind, id, project: owner = null, path } = change.entry
      const envVar = envNameOf(change.entry)
      return {
        kind,
        id,
        ...(envVar && { envVar }),
        project: owner,
        path,
        version: change.version,
        ...toVersionChange(change, writerOf),
      }
    })
    return { changes, total: all.length, unreadable: unreadableOf(hub.hub, survey, project) }
  })
}

/**
 * Returns an entry's changes, oldest first. Versions that were copied together count as one change, attributed to the
 * user who copied them.
 */
function changesOf({ stored }: Entry): StoredChange[] {
  if (stored === undefined) return []
  return stored.versions.flatMap((one, index) => {
    const { version } = one
    const [before, next] = [stored.versions[index - 1], stored.versions[index + 1]]
    const isNew = version === 1 || (before !== undefined && deletionOf(stored, before) !== undefined)
    const written = { action: isNew ? 'created' : 'updated', version, ...firstWrite(stored, one) } as const
    const deletion = deletionOf(stored, one) ?? []
    if (written.trace.isReported !== true) return [written, deletion].flat()
    const copied = { action: 'copied', version, at: one.createdAt, trace: traceOfWrite(stored, one) } as const
    const [own, following] = [one, next].map((each) => each && authorshipOf(stored, each, unresolvedWriter).copied)
    // For a renamed entry, omit the writes made before the rename. They are already listed under the entry's old id.
    const isListed = copied.trace.record?.via === 'rename'
    return [isListed ? [] : written, isSameCopy(own, following) ? [] : copied, deletion].flat()
  })
}

/**
 * Returns the change that deleted a version. Returns undefined if a newer version already existed at that time, because
 * such a deletion does not affect clients.
 */
function deletionOf(stored: SecretVersions, one: SecretVersion): StoredChange | undefined {
  const { version, deletedAt: at } = one
  if (at === undefined || stateOf({ ...one, destroyed: false }) !== 'deleted') return undefined
  if (stored.versions.some((next) => next.version > version && next.createdAt < at)) return undefined
  const trace = traceOfDeletion(stored, one, at)
  // `isScheduled` may be a guess: a version deleted a whole number of seconds after its creation was probably deleted
  // by `delete_version_after`. The embedded server records only milliseconds, so a manual deletion could fit by chance.
  // Require further evidence.
  const hasTimer = stored.settings?.deleteVersionAfter !== undefined || (at - one.createdAt) % 60_000 === 0
  const isExpired = one.isScheduled === true && (hasTimer || one.isDeletedByRequest === false)
  return { action: isExpired && trace.record === undefined ? 'expired' : 'deleted', version, at, trace }
}

function toVersionChange({ action, at, trace }: StoredChange, writerOf: (trace: Trace) => Writer): VersionChange {
  return { action, at: new Date(at).toISOString(), ...writerOf(trace) }
}

function unreadableOf(hub: Hub, survey: Survey, project: string | undefined): string[] {
  const common = project === undefined ? entryFoldersOf(hub).map(({ folder }) => folder) : []
  const projects = project === undefined ? hub.projects.map(({ name }) => name) : [project]
  const folders = new Set([...common, ...projects.flatMap((name) => foldersOfProject(hub, name))])
  const others = new Set(hub.entries.flatMap((one) => (projects.includes(one.project) ? [] : one.path)))
  return [
    ...[...folders].flatMap((folder) => (survey.isListed(folder) ? [] : `${folder}/`)),
    ...survey.hidden.filter((path) => !others.has(path)),
  ]
}
