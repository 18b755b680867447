/**
 * Decides whether work on one project can do without the files of the others. Parsing them takes most of the time in a
 * large hub, and their mistakes would stop a team that cannot mend them. Pure.
 */
import type { Json } from '../base/sensitive/index.ts'
import { valueAt } from './value.ts'

/** The projects that are read in any case: this one, and those that hold Airflow's own options. */
export function projectsNeeded(hub: Json, project: string): ReadonlySet<string> {
  const secrets = Object.values(valueAt(hub, ['airflow', 'options']) ?? {})
  return new Set([project, ...secrets.map((secret) => String(secret).replace(/\/.*/, ''))])
}

/**
 * False when a project that was read may take a value from another entry, or when one of the unread texts may declare
 * an id of this project. A search for keys finds more than the ids, which only costs time.
 */
export function standsAlone(read: Json, project: string, unread: readonly string[]): boolean {
  if (JSON.stringify(read).includes('"vault":')) return false
  const declared = ['connections', 'variables'].flatMap((section) =>
    Object.keys(valueAt(read, [project, section]) ?? {}),
  )
  const ids = new Set(declared.map((id) => id.toLowerCase()))
  const keysOf = (text: string): string[] => text.toLowerCase().match(/(?<![\w./-])[\w./-]+(?=["']? *:)/g) ?? []
  return unread.every((text) => !keysOf(text).some((key) => ids.has(key)))
}
