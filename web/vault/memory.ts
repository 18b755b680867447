/**
 * Caches the entry metadata that this tab has read since sign-in. Without the cache, the entry list could fall back to
 * older data from the index. Values are never cached.
 */
import type { Entry, History, Version } from '../model/entry.ts'
import { sessions } from './session.ts'

/** The cache for one environment. All maps are keyed by path. */
interface Memory {
  readonly histories: Map<string, { readonly history: History | undefined; readonly at: number }>
  /** The result of checking the field names of one version. */
  readonly formats: Map<string, Pick<Version, 'number' | 'at'> & { readonly loss: string | undefined }>
  readonly written: Map<string, Entry>
}

const memories = new Map<string, { readonly token: string | undefined; readonly memory: Memory }>()

// Clear the cache when the session changes, because the next user may have fewer permissions.
addEventListener('session', () => {
  for (const [env, { token }] of memories) if (sessions.get(env)?.token !== token) memories.delete(env)
})

export function memoryOf(env: string): Memory {
  const memory = memories.get(env)?.memory ?? { histories: new Map(), formats: new Map(), written: new Map() }
  if (!memories.has(env)) memories.set(env, { token: sessions.get(env)?.token, memory })
  return memory
}

/**
 * Remembers that this tab wrote an entry. The entry list then shows and checks the entry, even if the write could not
 * be added to the project's change list in Vault.
 */
export function rememberWrite(env: string, entry: Entry): void {
  const { histories, written } = memoryOf(env)
  histories.delete(entry.path)
  written.set(entry.path, entry)
}
