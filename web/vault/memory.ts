/**
 * Caches what this tab has read about entries since sign-in. The cache ensures that the entry list never replaces that
 * information with older data from the index. It contains no values.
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

/** Records a write, so that the list shows and checks the entry even if the change list could not be updated. */
export function rememberWrite(env: string, entry: Entry): void {
  const { histories, written } = memoryOf(env)
  histories.delete(entry.path)
  written.set(entry.path, entry)
}
