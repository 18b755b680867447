/** Finds the copies that a shared entry has in Vault. An outdated checkout may declare more of them, or fewer. */
import { interruptedHistory, isProjectName, vaultNameOf } from '../../hub/index.ts'
import { isCopyOf, PROJECT } from '../../hub/formats/marks.ts'
import { readCatalog, unlessDenied } from '../apply/index.ts'
import { type Entry, isLive, versionOf } from './entry.ts'
import type { Session } from './find.ts'
import { withStore } from './write.ts'
import { hasCheckout } from '../runtime/visitor.ts'

/** The paths of each entry's copies, by the entry's path. */
type AppliedCopies = ReadonlyMap<string, readonly string[]>

/** Lets a command that changes many entries read each project's catalog once. */
const catalogs = new WeakMap<Session, Map<string, Promise<AppliedCopies>>>()

/**
 * Returns the entry with the `copies` that exist in Vault. Creating and removing copies is left to `plenum apply`.
 * Otherwise an outdated checkout could recreate the copy of a team that has lost access, or leave a team that has gained
 * access with the old value.
 */
export async function withStoredCopies(session: Session, entry: Entry): Promise<Entry> {
  const { stored, copies = [] } = entry
  if (!hasCheckout(session) && entry.declared !== undefined) return withMarkedCopies(session, entry)
  if (!isLive(stored) || interruptedHistory(stored?.customMetadata ?? {}, versionOf(entry)) !== undefined) return entry
  const kept: string[] = []
  for (const path of new Set([...copies, ...(await appliedCopies(session, entry))])) {
    const copy = await withStore(session, entry, (kv) => unlessDenied(() => kv.readState(path)))
    // A team can write its catalog, so a path from there must also be marked as this entry's copy.
    const isDeclared = copies.includes(path)
    if (copy === 'hidden' ? isDeclared : copy.isLive && (isDeclared || isCopyOf(copy.marks, entry.path)))
      kept.push(path)
  }
  return kept.length + copies.length === 0 ? entry : { ...entry, copies: kept }
}

/** Without a checkout, a team's catalog names the copies. A path that the token can see must be marked as one. */
export async function withMarkedCopies(session: Session, entry: Entry): Promise<Entry> {
  if (hasCheckout(session) || entry.declared === undefined) return entry
  const copies: string[] = []
  for (const path of entry.copies ?? []) {
    const copy = await withStore(session, entry, (kv) => unlessDenied(() => kv.readState(path)))
    if (copy === 'hidden' || (isCopyOf(copy.marks, entry.path) && copy.isLive === isLive(entry.stored)))
      copies.push(path)
  }
  return { ...entry, copies }
}

/** Repeats `withStoredCopies` under the lease, because an apply may have added or removed copies since the review. */
export function withCurrentCopies(session: Session, entry: Entry): Promise<Entry> {
  catalogs.delete(session)
  return withStoredCopies(session, entry)
}

async function appliedCopies(session: Session, { project: declared, path, stored }: Entry): Promise<readonly string[]> {
  const marked = stored?.customMetadata[PROJECT] ?? ''
  const project = isProjectName(marked) ? marked : declared
  if (session.hub.teams === undefined || project === undefined) return []
  const known = catalogs.get(session) ?? new Map<string, Promise<AppliedCopies>>()
  const applied = known.get(project) ?? readAppliedCopies(session, project)
  catalogs.set(session, known.set(project, applied))
  return (await applied).get(path) ?? []
}

async function readAppliedCopies({ client, hub }: Session, project: string): Promise<AppliedCopies> {
  const entries = (await readCatalog(client, hub, vaultNameOf(hub, project))) ?? []
  return new Map(entries.map(({ path, copies }) => [path, [copies].flat().filter((one) => typeof one === 'string')]))
}
