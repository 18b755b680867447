/** What users call an entry. Pure. */
import type { EntryName } from '../../src/features/ui/routes/action.ts'
import type { ListedEntry } from '../../src/features/ui/routes/describe.ts'
import { isEnvVarEntry, storedEnvName } from '../../src/hub/env-var-entry.ts'
export type Kind = EntryName['kind']
export const KINDS: readonly Kind[] = ['connection', 'variable', 'secret']

/** Drops everything but what a request needs. */
export const entryName = ({ kind, id, project }: EntryName): EntryName => ({ kind, id, project })

type Titled = Pick<EntryName, 'kind' | 'id'> & { readonly envVar?: string }

/** Returns the entry's ID, or the name of the environment variable that it is. */
export function titleOf(entry: Titled): string {
  return entry.envVar ?? storedEnvName(entry) ?? entry.id
}

/** Like `titleOf`, but without a service secret's project. */
export function shortTitleOf(entry: Titled): string {
  return entry.kind === 'secret' ? titleOf(entry).replace(/^[^/]*\//, '') : entry.id
}

export function kindOf(entry: Titled): string {
  if (isEnvVarEntry(entry)) return 'environment variable'
  return entry.kind === 'secret' ? 'service secret' : entry.kind
}

export function sharingText({ sharedBy, sharedWith }: ListedEntry): string | undefined {
  if (sharedBy !== undefined) return `Shared by ${sharedBy}`
  return sharedWith && `Shared with ${sharedWith === 'all' ? 'all teams' : sharedWith.join(', ')}`
}
