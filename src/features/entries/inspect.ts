/** Describes one entry for a form: its field names, its history and what the token may do. No values are read. */
import { type BrowsedEntry, withPublished } from './browse.ts'
import { CommandError, type Problem, describeFailure, usageError } from '../../base/findings/failure.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { type EntryVersion, versionsOf } from './history.ts'
import type { Hub } from '../../hub/index.ts'
import { projectByPrefix } from '../../hub/access/people-policies.ts'
import { type Indexes, indexedVersion, readIndexes } from '../../core/entry-index/index.ts'
import type { NamedEntry } from './save-fields.ts'
import { type Session, entryWithId, requireFree } from '../../core/entries/find.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import { isPrivateStore } from '../../core/reconcile/private-store.ts'
import { lossOf, readNames } from '../../core/entries/content.ts'
import { pathsOfNew, projectFor, requireFreePath } from './add.ts'
import { requireProject } from '../../core/runtime/open-hub.ts'
import { summaryOf } from '../../core/entries/summary.ts'
export interface InspectedEntry extends BrowsedEntry {
  readonly indexes: Indexes
  /** The names of the stored fields. */
  readonly names: readonly string[]
  readonly versions: readonly EntryVersion[]
  readonly may: Readonly<Record<'read' | 'write' | 'remove' | 'undelete', boolean>>
  /** Why an entry without a value cannot be added. */
  readonly refusal: Problem | undefined
}

/** Also describes an entry that does not exist, at the path that it would get. @throws {CommandError | VaultError} */
export async function inspectEntry(session: Session, named: NamedEntry): Promise<InspectedEntry> {
  const { hub, client, mount, signal } = session
  const found = await entryWithId(session, `${named.kind}:${named.id}`, 'or-copy')
  const entry = found ?? (await entryOfNew(hub, named))
  const at = (api: string): string => `${mount}/${api}/${entry.path}`
  const indexedIn = entry.project ?? projectByPrefix(hub)(entry.id)
  const projects = hub.projects.filter(({ name }) => name === indexedIn)
  const [content, indexes, versions, can, refusal, isPrivate] = await Promise.all([
    isLive(entry.stored) ? readNames(session, entry) : undefined,
    readIndexes(session, projects),
    versionsOf(session, entry),
    capabilitiesOn(client, ['data', 'delete', 'undelete'].map(at), signal),
    found === undefined ? refusalOfNew(session, entry) : undefined,
    !entry.declared && isPrivateStore(session),
  ])
  const names = typeof content === 'object' ? content : undefined
  const loss = indexedVersion(indexes.rows.get(entry.path), entry)?.loss ?? (names && lossOf(hub, entry, names))
  const summary = summaryOf(hub, entry, loss, isPrivate)
  const isOriginal = entry.declared === undefined || entry.declared.path === entry.path
  const may = (api: string, ...wanted: string[]): boolean => isOriginal && can(at(api), ...wanted) === true
  return {
    ...withPublished(hub, { entry, summary, loss }, indexes),
    indexes,
    names: [...(names?.fields.keys() ?? [])],
    versions,
    may: {
      read: can(at('data'), 'read') === true,
      write: may('data', entry.stored ? 'update' : 'create') && refusal === undefined,
      remove: may('delete', 'update'),
      undelete: may('undelete', 'update'),
    },
    refusal,
  }
}

async function entryOfNew(hub: Hub, { kind, id, project: given }: NamedEntry): Promise<Entry> {
  const named = kind === 'secret' ? id.split('/')[0] : given
  const project = named ?? (await projectFor(hub, id, { chooseProject: async ([first = '']) => first }))
  if (hub.projects.length > 0) requireProject(hub, project)
  if (id.split('/').some((part) => ['', '.', '..'].includes(part)))
    throw usageError('invalid ID', 'use letters, digits, "_", "." and "-"')
  return { kind, id, project, declared: undefined, stored: undefined, ...pathsOfNew(hub, { kind, id, project }) }
}

async function refusalOfNew(session: Session, entry: Entry): Promise<Problem | undefined> {
  try {
    await requireFree(session, entry.kind, entry.id)
    await requireFreePath(session, entry)
    return undefined
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    return describeFailure(error).problems[0]
  }
}
