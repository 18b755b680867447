/** Finds where an entry and its fields are written: in which file, and below which keys. Pure. */
import type { Json } from '../sensitive/index.ts'
import { SECTIONS } from './declare.ts'
import { splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Hub } from './hub.ts'
import { isMapping, valueAt } from './value.ts'

export function declarationPath(
  hub: Hub,
  { kind, id, project }: Pick<DeclaredEntry, 'kind' | 'id' | 'project'>,
): { readonly file: string; readonly keys: readonly string[] } {
  const own = hub.projects.find(({ name }) => name === project)?.file
  const keys = [SECTIONS[kind], kind === 'secret' ? id.slice(project.length + 1) : id]
  return own === undefined ? { file: hub.file, keys: ['projects', project, ...keys] } : { file: own, keys }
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
