/**
 * Decides whether one project can be loaded without the other projects' files. Skipping those files saves most of the
 * loading time in a large hub. It also keeps one team's errors from blocking another team. Pure.
 */
import type { Json } from '../base/sensitive/index.ts'
import { valueAt } from './value.ts'

/**
 * Returns the projects that must be loaded in order to load `project`. These are `project` itself and every project
 * that owns a secret used in `airflow.options`.
 */
export function projectsNeeded(hub: Json, project: string): ReadonlySet<string> {
  const secrets = Object.values(valueAt(hub, ['airflow', 'options']) ?? {})
  return new Set([project, ...secrets.map((secret) => String(secret).replace(/\/.*/, ''))])
}

/**
 * Checks whether `project` can be loaded without parsing the project files in `unread`. Those files are needed in two
 * cases: a loaded project might copy a value from another entry, or an unread file might declare one of `project`'s
 * ids.
 *
 * The check uses a plain text search, which can give false matches. A false match only costs the time to parse the
 * files.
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
