/** Decides where an imported environment variable goes if plenum.yaml lists it under `env_vars`. Pure. */
import type { ListedEnvVar } from '../../hub/env-var-name.ts'
import { setHint } from '../../hub/external.ts'
import { type DeclaredEntry, splitFieldPath } from '../../hub/index.ts'
import type { FoundEntry } from './found.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'

export type ListedVariable = ListedEnvVar<DeclaredEntry>

export type ListedPlace =
  | (Pick<DeclaredEntry, 'kind' | 'id' | 'project'> & { readonly field: string | undefined })
  | { readonly text: string; readonly hint: string }

/** `all` has one item for each project that lists the name, and `project` decides between them. */
export function listedPlace(
  found: FoundEntry,
  all: readonly ListedVariable[],
  entries: readonly DeclaredEntry[],
  project: string,
): ListedPlace {
  const variable = all.length === 1 ? all[0] : all.find(({ entry }) => entry.project === project)
  if (variable === undefined) return { text: 'several projects list this variable', hint: 'choose one with --project' }
  const { entry, field, isFile } = variable
  const hint = setHint({ entries }, variable)
  if (found.data.reveal()['value'] === '') return { text: 'the line has no value', hint }
  if (isFile) return { text: 'Vault keeps the content of this file, not its path', hint }
  if (entry.kind === 'connection') return { text: `this is only the ${field} of connection ${entry.id}`, hint }
  return {
    ...entry,
    field: entry.kind === 'secret' && !isEnvVarEntry(entry) ? splitFieldPath(field).join('.') : undefined,
  }
}
