/** Finds where an entry and its fields are written: in which file, and below which keys. Pure. */
import type { Json } from '../base/sensitive/index.ts'
import { SECTIONS } from './declare.ts'
import { splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Hub, WrittenPlace } from './hub.ts'
import { isOverridden } from './override-merge.ts'
import { isMapping, valueAt } from './value.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id' | 'project'>

/** Where the project declares the entry, or would. */
export function declarationPath(hub: Hub, entry: Named): WrittenPlace {
  const own = hub.projects.find(({ name }) => name === entry.project)?.file
  const keys = keysInProject(entry)
  return own === undefined ? { file: hub.file, keys: ['projects', entry.project, ...keys] } : { file: own, keys }
}

/** Where each environment overrides the entry, or would. */
export function overridePaths({ overrides }: Hub, entry: Named): Map<string, WrittenPlace> {
  const below = [entry.project, ...keysInProject(entry)]
  return new Map([...(overrides ?? [])].map(([name, { file, keys }]) => [name, { file, keys: [...keys, ...below] }]))
}

/** The declaration or the override of the entry, whichever decides this field. */
export function decidingPath(hub: Hub, entry: DeclaredEntry, field: string): WrittenPlace {
  const override = isOverridden(entry, field) ? entry.override : undefined
  return (override && overridePaths(hub, entry).get(override.environment)) ?? declarationPath(hub, entry)
}

export function keysInProject({ kind, id, project }: Named): string[] {
  return [SECTIONS[kind], kind === 'secret' ? id.slice(project.length + 1) : id]
}

/** The keys from an entry as it is `written` to the value of a field, through `{ literal: … }` and the form that shares a variable. */
export function valuePath({ kind, fields }: DeclaredEntry, written: Json, field: string): string[] {
  const keys: string[] = []
  const enter = (key: string, beside: readonly string[] = []): void => {
    const here = valueAt(written, keys)
    if (
      isMapping(here) &&
      Object.keys(here)
        .filter((one) => !beside.includes(one))
        .join() === key
    )
      keys.push(key)
  }
  if (kind === 'variable') {
    const declared = fields.get(field)
    if (declared?.kind === 'literal' && declared.value === JSON.stringify(written)) return keys
    for (const key of ['value', 'literal']) enter(key, ['shared', 'share_with'])
    return keys
  }
  for (const key of splitFieldPath(field)) {
    keys.push(key)
    if (keys.join() !== 'extra') enter('literal')
  }
  return keys
}
