/**
 * Decides whether one project can be loaded without the other projects' files. In a large hub, parsing those files
 * takes most of the time, and their errors would block a team that cannot fix them. Pure.
 */
import type { Json } from '../base/sensitive/index.ts'
import { valueAt } from './value.ts'

/** Returns the projects that must always be read: `project` and the projects that contain Airflow's own options. */
export function projectsNeeded(hub: Json, project: string): ReadonlySet<string> {
  const secrets = Object.values(valueAt(hub, ['airflow', 'options']) ?? {})
  return new Set([project, ...secrets.map((secret) => String(secret).replace(/\/.*/, ''))])
}

/**
 * Checks whether the unread project files can be skipped. Returns false if a loaded project may copy a value from
 * another entry. Also returns false if an unread file may declare one of this project's ids. The unread files are
 * searched as text instead of being parsed, so the search can give false matches. A false match costs time but does not
 * affect correctness.
 */
export function canLoadAlone(read: Json, project: string, unread: readonly string[]): boolean {
  if (JSON.stringify(read).includes('"vault":')) return false
  const declared = ['connections', 'variables'].flatMap((section) =>
    Object.keys(valueAt(read, [project, section]) ?? {}),
  )
  const ids = new Set(declared.map((id) => id.toLowerCase()))
  const keysOf = (text: string): string[] => text.toLowerCase().match(/(?<![\w./-])[\w./-]+(?=["']? *:)/g) ?? []
  return unread.every((text) => !keysOf(text).some((key) => ids.has(key)))
}
