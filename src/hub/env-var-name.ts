/** Resolves an environment variable's name to the entry and field that have its value. Pure. */
import type { EnvVar } from './hub.ts'

/** Distinguishes an environment variable from an entry with the same ID, as `variable:` does for that entry. */
export const ENV_PREFIX = 'env:'

interface Listing {
  readonly project: string
  readonly envVars?: readonly EnvVar[] | undefined
}

export interface ListedEnvVar<Entry extends Listing> extends EnvVar {
  readonly entry: Entry
}

export function listEnvVars<Entry extends Listing>(entries: readonly Entry[]): ListedEnvVar<Entry>[] {
  return entries.flatMap((entry) => entry.envVars?.map((one) => ({ ...one, entry })) ?? [])
}

/** `name` is `[env:][PROJECT/]NAME`. Without a project, the result has one item for each project that lists it. */
export function findEnvVars<Entry extends Listing>(entries: readonly Entry[], name: string): ListedEnvVar<Entry>[] {
  const { project, name: bare } = splitEnvVarName(name)
  return entries.flatMap((entry) => {
    const one = entry.project === (project ?? entry.project) && entry.envVars && byName(entry.envVars).get(bare)
    return one ? { ...one, entry } : []
  })
}

/** Callers look up every name in turn, so each list is indexed once. */
const indexes = new WeakMap<readonly EnvVar[], Map<string, EnvVar>>()

function byName(envVars: readonly EnvVar[]): Map<string, EnvVar> {
  const index = indexes.get(envVars) ?? new Map(envVars.map((one) => [one.name, one]))
  indexes.set(envVars, index)
  return index
}

export function splitEnvVarName(given: string): { readonly project: string | undefined; readonly name: string } {
  const [, project, name = ''] = /^(?:env:)?(?:([^/]*)\/)?(.*)$/s.exec(given) ?? []
  return { project, name }
}

/** Whether an unknown name is meant as an environment variable: it is in upper case, or has the prefix. */
export function isEnvVarLike(name: string): boolean {
  return name.startsWith(ENV_PREFIX) || /^(?:[\w.-]+\/)?[A-Z_][A-Z\d_]*$/.test(name)
}
