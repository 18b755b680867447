/**
 * After an apply, writes an index of each project's entries to Vault. The web UI and Airflow's pages read
 * these indexes. Like the hub's catalog, they do not appear in `plenum plan`.
 *
 * Invariant: an index row without a `newest` field always means that the entry has no value in Vault. An entry that the
 * token cannot see may well have a value, so it gets no row at all. If the token cannot list a project's folders, the
 * project keeps its previous index.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { locate, entryFoldersOf, unlessDenied } from '../../core/apply/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { type Survey, surveyEntries } from '../../core/entries/inventory.ts'
import {
  mayPublish,
  newestOf,
  orWarn,
  readChangeList,
  readIndex,
  updateIndex,
  type WholeIndex,
} from '../../core/entry-index/index.ts'
import { requireLayoutApplied } from '../../core/reconcile/team-guards.ts'
import { noteWritten } from '../../core/runtime/written.ts'
import { type IndexedEntry, WHOLE_HUB } from '../../hub/formats/entry-index.ts'
import { foldersOfProject, type Hub, projectNamed, projectsLeftOut, teamFolders, vaultNameOf } from '../../hub/index.ts'
import { projectByPrefix } from '../../hub/access/people-policies.ts'
import { type Planned, reusableReads } from './reuse.ts'
import { sharedRowsOf, staleCopiesOf } from './sharing.ts'
import { publishStatus } from './status.ts'
import type { Usage } from './uses.ts'
import { withStep } from '../../core/runtime/observer.ts'

/**
 * Publishes the index of `project`, or all of the hub's indexes if `project` is omitted. Skips indexes that the token
 * cannot write. Never throws: failures are reported as warnings.
 */
export async function publishIndexes(session: Session, project?: string, planned?: Planned): Promise<void> {
  const survey = await orWarn(session, 'the index of entries', () => publish(session, project, planned))
  if (project === undefined && planned !== undefined)
    await orWarn(session, 'the status', () => unlessDenied(() => publishStatus(session, survey)))
}

async function publish(
  session: Session,
  project: string | undefined,
  planned: Planned | undefined,
): Promise<Survey | undefined> {
  const { hub, client } = session
  await noteWritten(hub, client, session.observer)
  const targets = await readTargets(session, project)
  if (targets.length === 0) return undefined
  // Check that Vault already uses the folder layout in plenum.yaml. With a different layout, every entry would appear
  // to be missing.
  if (planned === undefined) await requireLayoutApplied(hub, client, session.signal)
  const at = planned?.at ?? Date.now()
  const known = planned && reusableReads(hub, planned, targets)
  const survey = await withStep(session.observer, 'index', (onProgress) =>
    surveyEntries(session, { project, known, onProgress }),
  )
  const usage = await orWarn(session, 'DAG usage', async () => (await import('./uses.ts')).findUses(session, survey))
  const { entries, copies } = byProject(hub, survey)
  await mapBounded(targets, client.pace, async ({ name, what, stored, changesSeen }) => {
    const folders = name === undefined ? entryFoldersOf(hub).map(({ folder }) => folder) : foldersOfProject(hub, name)
    if (!folders.every((folder) => survey.isListed(folder))) return
    const make = async (before: WholeIndex | undefined): Promise<WholeIndex> => ({
      format: 1,
      project: name ?? null,
      owner: hub.projects.find((one) => one.name === name)?.owner ?? null,
      at,
      changesSeen,
      usesAt: usage === undefined ? (before?.usesAt ?? null) : at,
      ...(usage?.headOf(name) ?? {
        unreadFiles: before?.unreadFiles,
        computed: before?.computed,
        missing: before?.missing,
      }),
      entries: await rowsOf(session, survey, entries.get(name) ?? [], before, usage),
      copies: copies.get(name)?.sort() ?? [],
      shared: name === undefined ? undefined : await sharedRowsOf(session, survey, name, before, at),
    })
    await orWarn(session, what, () => unlessDenied(() => updateIndex(session, stored, make)))
  })
  return survey
}

/**
 * Reads the indexes to update, each with its list of recently changed entries. Call this before reading the entries. A
 * new index records which version of the list was read, and clients refetch every entry that is added to the list
 * later.
 */
async function readTargets(session: Session, project: string | undefined) {
  const { hub, client } = session
  const leftOut = projectsLeftOut(hub)
  const projects = project === undefined ? [...hub.projects.map(({ name }) => name), undefined] : [project]
  const names = new Map(
    projects
      .filter((name) => name === undefined || !leftOut.has(name))
      .map((name) => [name === undefined ? WHOLE_HUB : vaultNameOf(hub, name), name]),
  )
  const targets = await mapBounded(await mayPublish(session, [...names.keys()]), client.pace, async (vaultName) => {
    const name = names.get(vaultName)
    const what = name === undefined ? 'the index of entries without a project' : `the index of project ${name}`
    const read = async () => {
      const { version: changesSeen, changed } = await readChangeList(session, vaultName)
      const stored = await readIndex(session, vaultName)
      return { name, what, changesSeen, changed, stored, index: stored.index }
    }
    return orWarn(session, what, () => unlessDenied(read))
  })
  return targets.filter((one) => typeof one === 'object')
}

/**
 * Groups entries and their shared copies by project. Entries without a project are grouped under the key `undefined`.
 * The project of an undeclared entry is determined from its folder, its custom metadata or its id prefix.
 */
function byProject(hub: Hub, { entries, hidden, copies }: Survey) {
  const unseen = new Set(hidden)
  const seen = entries.filter(({ path }) => !unseen.has(path))
  const byPrefix = projectByPrefix(hub)
  const places = entryFoldersOf(hub, teamFolders(hub))
  return {
    entries: groupBy(seen, ({ project, kind, id }) => project ?? (kind === 'secret' ? undefined : byPrefix(id))),
    copies: groupBy(copies, (path) => projectNamed(hub, locate(places, path)?.team)),
  }
}

/** Builds the index rows. If no DAG code is available, each row keeps the DAG usage from the previous index. */
function rowsOf(
  session: Session,
  survey: Survey,
  entries: readonly Entry[],
  before: WholeIndex | undefined,
  usage: Usage | undefined,
): Promise<IndexedEntry[]> {
  const earlier = new Map(before?.entries.map((row) => [row.path, row]))
  const sorted = entries.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  return mapBounded(sorted, session.client.pace, async (entry) => {
    const { kind, id, path, declared } = entry
    const row = earlier.get(path)
    const { uses, useTotals, isNeeded, envUses } = usage?.of(entry) ?? row ?? {}
    const newest = await newestOf(session, entry, row?.newest)
    const staleCopies = await staleCopiesOf(session, survey, entry, row)
    // Imported lazily, so that a hub without rotation rules does not load the database drivers.
    const rotation =
      declared?.rotate && (await (await import('../rotate/index.ts')).indexedRotation(session, entry, row))
    return { kind, id, path, newest, staleCopies, rotation, uses, useTotals, isNeeded, envUses }
  })
}
