/**
 * Lists entries as `plenum list` does, with the deleted ones, and with what the last apply published about each: its
 * DAGs, its rotation and its copies. No values are read.
 */
import { type ConnectionSummary, readSummaryRecord } from '../../hub/connection-summary.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import type { EntrySummary } from '../../core/entries/summary.ts'
import { type Hub, SHARED, projectNamed } from '../../hub/index.ts'
import {
  type IndexRow,
  type Indexes,
  indexedVersion,
  readIndexes,
  recallMetadata,
} from '../../core/entry-index/index.ts'
import { type Recalled, surveyWithCopies } from '../../core/entries/inventory.ts'
import type { Session } from '../../core/entries/find.ts'
import { type Summarized, summarizeEntries } from './list.ts'
import { entryFoldersOf } from '../../core/apply/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
export interface BrowsedEntry {
  readonly entry: Entry
  readonly summary: EntrySummary
  /** Set if a task does not get the entry's value. */
  readonly fault: 'invalid' | 'stale copy' | undefined
  /** The type, host and port of a connection's newest version, if they were recorded. */
  readonly connection: ConnectionSummary | undefined
  readonly row: IndexRow | undefined
}

export interface Browsed {
  readonly entries: readonly BrowsedEntry[]
  readonly indexes: Indexes
  /** Set if some versions come from the indexes: when the oldest of those was published. */
  readonly asOf: number | undefined
  /** False if a folder could not be listed, so that undeclared entries may be missing. */
  readonly isWhole: boolean
}

export interface BrowseOptions {
  /** Asks Vault about every entry, even if that takes one request for each. Default false. */
  readonly isLive?: boolean | undefined
}

/** @throws {CommandError | VaultError} */
export async function browseEntries(session: Session, options: BrowseOptions): Promise<Browsed> {
  const { hub } = session
  const reading = readIndexes(session)
  const recall = async (): Promise<Recalled> => recallMetadata(session, await reading)
  const [indexes, survey] = await Promise.all([reading, surveyWithCopies(session, options.isLive ? {} : { recall })])
  const knownLoss = (entry: Entry) => indexedVersion(indexes.rows.get(entry.path), entry)?.loss
  const summaries = await summarizeEntries(session, survey, survey.entries, { knownLoss })
  return {
    entries: summaries.map((one) => withPublished(hub, one, indexes)),
    indexes,
    asOf: survey.recalledAt,
    isWhole: entryFoldersOf(hub).every(({ folder }) => survey.isListed(folder)) || hub.teams === 'apart',
  }
}

export function withPublished(hub: Hub, { entry, summary, loss }: Summarized, { rows }: Indexes): BrowsedEntry {
  const row = rows.get(entry.path)
  const indexed = indexedVersion(row, entry)
  const newest = isLive(entry.stored) ? entry.stored?.versions.at(-1) : undefined
  const marks = entry.stored?.customMetadata ?? {}
  const [stale] = newest && indexed ? (row?.staleCopies ?? []) : []
  // The hub lacks the team that gets the copy if the user may not see it.
  const folder = stale?.split('/').at(-1 - entry.id.split('/').length)
  const team = folder === SHARED ? 'all teams' : (projectNamed(hub, folder) ?? folder)
  const ofCopy = team && `the copy shared with ${team} was out of date at the last check: run ${plenum('plan')}`
  return {
    entry,
    summary: { ...summary, problem: summary.problem ?? (ofCopy || null) },
    fault: loss !== undefined ? 'invalid' : stale === undefined ? undefined : 'stale copy',
    connection:
      entry.kind === 'connection' && newest
        ? (readSummaryRecord(marks, { version: newest.version, at: newest.createdAt }) ?? indexed?.connection)
        : undefined,
    row,
  }
}
