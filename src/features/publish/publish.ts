/**
 * Publishes each project's index after an apply, for the web UI and the page in Airflow. Like the catalog it is no part
 * of a plan, and a token that may not write it fails nothing.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { surveyEntries } from '../../core/entries/inventory.ts'
import { WHOLE_HUB } from '../../hub/entry-index.ts'
import { foldersOfProject, newIdsOf, projectsLeftOut, vaultNameOf } from '../../hub/index.ts'
import { newestOf, rotationIn } from './rows.ts'
import { readIndex, type WholeIndex, writeIndex } from './stored.ts'
import { findUses, type UsesOf } from './uses.ts'

/** An index that differs only in its times is written again after this long, so that the age shown stays close. */
const REFRESH_MS = 600_000

/** Without `project`, those of the whole hub. @throws {CommandError | VaultError} */
export async function publishIndexes(session: Session, project?: string): Promise<void> {
  const { hub, client } = session
  const leftOut = projectsLeftOut(hub)
  const projects = project === undefined ? [...hub.projects.map(({ name }) => name), undefined] : [project]
  const targets = await mapBounded(projects, client.pace, async (name) => {
    if (name !== undefined && leftOut.has(name)) return []
    const vaultName = name === undefined ? WHOLE_HUB : vaultNameOf(hub, name)
    const stored = await unlessDenied(() => readIndex(session, vaultName))
    return stored === 'hidden' ? [] : [{ name, vaultName, ...stored }]
  })
  if (targets.flat().length === 0) return
  const at = Date.now()
  const survey = await surveyEntries(session)
  const prefixes = hub.teams === 'apart' ? [] : hub.projects.map(({ name }) => ({ name, prefix: newIdsOf(hub, name) }))
  // A project's people may open an id with its prefix, and can find it only in their own index.
  const byProject = groupBy(
    survey.entries,
    ({ project, kind, id }) =>
      project ?? prefixes.find(({ prefix }) => kind !== 'secret' && prefix && id.startsWith(prefix))?.name,
  )
  const usesOf = await findUses(session)
  for (const { name, vaultName, index: before, changes } of targets.flat()) {
    const folders = name === undefined || hub.teams !== 'apart' ? [] : foldersOfProject(hub, name)
    const index: WholeIndex = {
      format: 1,
      project: name ?? null,
      owner: hub.projects.find((one) => one.name === name)?.owner ?? null,
      at,
      changesSeen: changes,
      usesAt: usesOf === undefined ? (before?.usesAt ?? null) : at,
      entries: await rowsOf(session, byProject.get(name) ?? [], { before, usesOf, at }),
      copies: survey.copies.filter((path) => folders.some((folder) => path.startsWith(`${folder}/`))),
    }
    const isCurrent = before !== undefined && Math.abs(at - before.at) < REFRESH_MS && isSame(before, index)
    if (!isCurrent) await unlessDenied(() => writeIndex(session, vaultName, index))
  }
}

function rowsOf(
  session: Session,
  entries: readonly Entry[],
  { before, usesOf, at }: { before: WholeIndex | undefined; usesOf: UsesOf | undefined; at: number },
): Promise<WholeIndex['entries']> {
  const earlier = new Map(before?.entries.map((row) => [row.path, row]))
  return mapBounded(entries, session.client.pace, async (entry) => {
    const { kind, id, path } = entry
    const row = earlier.get(path)
    const uses = usesOf === undefined ? row?.uses : usesOf(entry)
    return {
      kind,
      id,
      path,
      newest: await newestOf(session, entry, row?.newest),
      rotation: await rotationIn(session, entry, row?.rotation, at),
      uses: uses?.length === 0 ? undefined : uses,
    }
  })
}

function isSame(a: WholeIndex, b: WholeIndex): boolean {
  const text = (index: WholeIndex): string =>
    JSON.stringify({ ...index, at: 0, usesAt: index.usesAt !== null }, (key, value: unknown) =>
      key === 'checkedAt' ? 0 : value,
    )
  return text(a) === text(b)
}
