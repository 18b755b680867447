/**
 * Decides whether one project can be loaded without the other projects' files. In a large hub, parsing those files
 * takes most of the time, and their errors would block a team that cannot fix them. Pure.
 */
import type { Json } from '../base/sensitive/index.ts'
import { valueAt } from './value.ts'

/** Returns the projects that must always be read: `project`, and those whose secrets are used in `airflow.options`. */
export function projectsNeeded(hub: Json, project: string): ReadonlySet<string> {
  const secrets = Object.values(valueAt(hub, ['airflow', 'options']) ?? {})
  return new Set([project, ...secrets.map((secret) => String(secret).replace(/\/.*/, ''))])
}

/**
 * Checks whether `project` can be loaded without parsing the files in `unread`. Returns false if a loaded project may
 * copy a value from another entry, or if one of those files may declare an id that `project` also declares.
 *
 * The files are only searched as text, which can give false matches. A false match costs time but does not affect
 * correctness.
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
