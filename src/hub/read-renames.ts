/** Follows each project's `renamed` to the entries that are declared now. Pure. */
import { append } from '../base/collections/groups.ts'
import type { HubDocument } from './document.ts'
import { SECTIONS } from './edit/declare.ts'
import type { DeclaredEntry } from './hub.ts'
import type { WrittenHub } from './written.ts'

/** Returns the former IDs of each entry that has any. A rename that leads to no declared entry is ignored. */
export function readRenames(
  { projects }: WrittenHub,
  entries: readonly DeclaredEntry[],
  { findings }: HubDocument,
): Map<DeclaredEntry, string[]> {
  const renames = Object.entries(projects).flatMap(([project, { renamed = {} }]) =>
    Object.entries(SECTIONS).flatMap(([kind, section]) => {
      const idOf = (name: string): string => (kind === 'secret' ? `${project}/${name}` : name)
      return Object.entries(renamed[section] ?? {}).map(([old, now]) => ({
        id: idOf(old),
        from: `${kind}:${idOf(old)}`,
        to: `${kind}:${now.includes('/') ? now : idOf(now)}`,
        path: ['projects', project, 'renamed', section, old],
      }))
    }),
  )
  const formerIds = new Map<DeclaredEntry, string[]>()
  if (renames.length === 0) return formerIds
  const declared = new Map(entries.map((one) => [`${one.kind}:${one.id}`, one]))
  const next = new Map(renames.map(({ from, to }) => [from, to]))
  for (const { id, from, to, path } of renames) {
    // A set visits what is added to it, and ends a circle.
    const chain = new Set([to])
    for (const address of chain) if (!declared.has(address)) chain.add(next.get(address) ?? address)
    const entry = declared.get([...chain].at(-1) ?? to)
    if (entry === undefined) continue
    if (declared.has(from) || next.get(from) !== to)
      findings.errorAtKey(path, {
        code: 'hub-renamed',
        text: `${id} is a former ID of ${entry.id}, so no other entry can have it yet`,
        hint: 'use another ID, or apply the rename to every environment and then delete its line under `renamed`',
      })
    else append(formerIds, entry, id)
  }
  return formerIds
}
