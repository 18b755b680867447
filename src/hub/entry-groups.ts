/** Groups of a hub's entries. Each is computed once, so that work for every project does not scan the whole hub. Pure. */
import { derived } from '../base/collections/derived.ts'
import { groupBy } from '../base/collections/groups.ts'
import type { DeclaredEntry } from './hub.ts'

type Grouped = Pick<DeclaredEntry, 'project' | 'sharedWith'>

const groupsOf = derived((entries: readonly Grouped[]) => ({
  byProject: groupBy(entries, ({ project }) => project),
  shared: entries.filter(({ sharedWith }) => sharedWith !== undefined),
}))

export function entriesOfProject<Entry extends Grouped>(entries: readonly Entry[], project: string): readonly Entry[] {
  return (groupsOf(entries).byProject.get(project) ?? []) as Entry[]
}

export function sharedEntries<Entry extends Grouped>(entries: readonly Entry[]): readonly Entry[] {
  return groupsOf(entries).shared as Entry[]
}
