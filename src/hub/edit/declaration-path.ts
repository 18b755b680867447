/** Locates the file and key path where an entry and its fields are declared. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { SECTIONS } from './declare.ts'
import { splitFieldPath } from '../field-path.ts'
import type { DeclaredEntry, Hub, YamlLocation } from '../hub.ts'
import { isOverridden } from '../override-merge.ts'
import { overridesLocation } from '../overrides.ts'
import { isMapping, valueAt } from '../value.ts'
import { envNameOf, isEnvVarEntry, ownEnvVar } from '../env-var-entry.ts'
import { entriesWithId } from '../pages.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id' | 'project'>

/** Returns the location where the entry is, or would be, declared. */
export function declarationPath(hub: Hub, entry: Named): YamlLocation {
  return pathInProject(hub, entry.project, keysIn(hub, entry))
}

/** Returns the location where an environment variable is, or would be, listed. */
export function envVarPath(hub: Hub, project: string, name: string): YamlLocation {
  const keys = ['env_vars', name]
  const { override } = hub.entries.find((one) => one.project === project && ownEnvVar(one)?.name === name) ?? {}
  return override?.isOnlyHere
    ? pathInOverrides(hub, override.environment, project, keys)
    : pathInProject(hub, project, keys)
}

/** Returns the location where the entry's ID is, or would be, recorded as a former ID. */
export function renamePath(hub: Hub, entry: Named): YamlLocation {
  return pathInProject(hub, entry.project, ['renamed', ...keysInProject(entry)])
}

export function pathInProject(hub: Hub, project: string, keys: readonly string[]): YamlLocation {
  const own = hub.projects.find(({ name }) => name === project)?.file
  return own === undefined ? { file: hub.file, keys: ['projects', project, ...keys] } : { file: own, keys }
}

/** Returns, for each environment, the location where the entry is, or would be, overridden. */
export function overridePaths(hub: Hub, entry: Named): Map<string, YamlLocation> {
  return new Map([...(hub.overrides ?? [])].map(([name]) => [name, overridePath(hub, entry, name)]))
}

/** Returns where an environment's override of the entry belongs, even if it has no overrides yet. */
export function overridePath(hub: Hub, entry: Named, environment: string): YamlLocation {
  return pathInOverrides(hub, environment, entry.project, keysIn(hub, entry))
}

export function pathInOverrides(
  hub: Hub,
  environment: string,
  project: string,
  below: readonly string[],
): YamlLocation {
  const { file, keys } = hub.overrides?.get(environment) ?? overridesLocation(hub.file, environment, undefined)
  return { file, keys: [...keys, project, ...below] }
}

/**
 * Returns the YAML location that determines a field's value. This is the environment's override if it sets the field,
 * and the entry's declaration otherwise.
 */
export function decidingPath(hub: Hub, entry: DeclaredEntry, field: string): YamlLocation {
  const override = isOverridden(entry, field) ? entry.override : undefined
  return (override && overridePaths(hub, entry).get(override.environment)) ?? declarationPath(hub, entry)
}

/** Only its declaration has the key of a renamed environment variable. */
function keysIn(hub: Hub, entry: Named): string[] {
  return keysInProject((isEnvVarEntry(entry) && entriesWithId(hub, entry.id).find(isEnvVarEntry)) || entry)
}

export function keysInProject(entry: Named): string[] {
  const { kind, id, project } = entry
  const name = envNameOf(entry)
  if (name !== undefined) return ['env_vars', name]
  return [SECTIONS[kind], kind === 'secret' ? id.slice(project.length + 1) : id]
}

/**
 * Returns the keys that lead to a field's value within `written`, the entry's YAML. The keys include `literal` for a `{
 * literal: … }` value, and `value` for a shared variable.
 */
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
