/** Lists a hub's entries, based on plenum.yaml and Vault's metadata. No values are read. */
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { lossOf, readNames } from '../../core/entries/content.ts'
import { type Entry, expiresAt, isInSync, isLive, titleOf } from '../../core/entries/entry.ts'
import { type EntryOptions, inSession, type Session } from '../../core/entries/find.ts'
import { surveyWithCopies, type Survey } from '../../core/entries/inventory.ts'
import { type EntrySummary, summaryOf } from '../../core/entries/summary.ts'
import { warnOfExpiry } from '../../core/reconcile/expiry.ts'
import { inOwnProjects, notCoveredHint } from '../../core/entries/refusals.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import { abridged } from '../../base/text/plural.ts'
import { firstWrite } from '../../core/entries/writers.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'

export interface ListFilter {
  /** Include only entries whose id contains this text, ignoring case. */
  readonly find?: string | undefined
  readonly project?: string | undefined
  /** Include only entries that have a problem. */
  readonly problems?: boolean | undefined
  /** Include only deleted entries. */
  readonly deleted?: boolean | undefined
  /** Include only entries last written before this time, in Unix milliseconds. */
  readonly olderThan?: number | undefined
}

/**
 * Validating an entry's field names takes one request, so at most this many entries are validated. Entries recently
 * written outside Plenum come first.
 */
const MAX_CHECKED = 200

/** Returns the matching entries, sorted by project, kind and id. @throws {CommandError | VaultError} */
export async function listEntries(hub: OpenHub, options: EntryOptions & ListFilter): Promise<EntrySummary[]> {
  if (options.project !== undefined) requireProject(hub.hub, options.project)
  return inSession(hub, options, 'look', async (session) => {
    const survey = await withStep(options.observer, 'read Vault', (onProgress) =>
      surveyWithCopies(session, { onProgress }),
    )
    const entries = survey.entries.filter((entry) => isWanted(entry, options))
    return (await summarizeEntries(session, survey, entries, options))
      .map(({ summary }) => summary)
      .filter(({ problem }) => options.problems !== true || problem !== null)
  })
}

export interface Summarized {
  readonly entry: Entry
  readonly summary: EntrySummary
  /** Why Airflow cannot read the entry. */
  readonly loss: string | undefined
}

interface SummaryOptions extends Pick<ListFilter, 'project'> {
  /** Returns why Airflow cannot read the entry, null if it can, or undefined if that is not known yet. */
  readonly knownLoss?: (entry: Entry) => string | null | undefined
}

/** Sorts and summarizes some of the survey's entries, and warns of those that it lacks. @throws {VaultError} */
export async function summarizeEntries(
  session: Session,
  survey: Survey,
  entries: readonly Entry[],
  { project: wanted, knownLoss }: SummaryOptions,
): Promise<Summarized[]> {
  const { hub, observer, client } = session
  const hidden = new Set(survey.hidden)
  const unseen = await inOwnProjects(
    session,
    hub.entries.filter(({ path, project }) => hidden.has(path) && project === (wanted ?? project)),
  )
  if (unseen.length > 0)
    warn(
      observer,
      `some entries are not listed because your role cannot access their paths: ${abridged(unseen.map(titleOf), 3)}`,
      notCoveredHint(),
      'entry-denied',
    )
  warnOfExpiry(observer, hub, new Map(entries.map(({ path, stored }) => [path, expiresAt(stored)])))
  const writtenElsewhere = entries
    .filter(({ kind, stored }) => kind !== 'secret' && isLive(stored) && !isInSync(stored))
    .filter((entry) => knownLoss?.(entry) === undefined)
    .sort((a, b) => writtenAt(b) - writtenAt(a))
  const losses = new Map(
    await mapBounded(writtenElsewhere.slice(0, MAX_CHECKED), client.pace, async (entry) => {
      const names = await readNames(session, entry)
      return [entry, typeof names === 'object' ? lossOf(hub, entry, names) : undefined] as const
    }),
  )
  const isPrivate = entries.some(({ declared }) => !declared) && (await isPrivateStore(session))
  return entries
    .map((entry) => ({ entry, order: `${entry.project ?? '~'} ${entry.kind} ${envNameOf(entry) ?? entry.id}` }))
    .sort((a, b) => (a.order < b.order ? -1 : 1))
    .map(({ entry }) => {
      const loss = isLive(entry.stored) ? (knownLoss?.(entry) ?? losses.get(entry)) : undefined
      return { entry, loss, summary: summaryOf(hub, entry, loss, isPrivate) }
    })
}

const contains = (name: string, text: string): boolean => name.toLowerCase().includes(text.toLowerCase())

function isWanted(
  entry: Entry,
  { find = '', project = entry.project, deleted = false, olderThan }: ListFilter,
): boolean {
  const { id, declared, stored } = entry
  const names = [id, ...(declared?.envVars ?? []).map(({ name }) => name)]
  if (project !== entry.project || !names.some((name) => contains(name, find))) return false
  if (olderThan !== undefined && writtenAt(entry) >= olderThan) return false
  return deleted ? stored !== undefined && !isLive(stored) : declared !== undefined || isLive(stored)
}

function writtenAt({ stored }: Entry): number {
  const newest = stored?.versions.at(-1)
  return stored && newest ? firstWrite(stored, newest).at : Number.POSITIVE_INFINITY
}
