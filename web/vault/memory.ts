/** What this tab has learned about entries since the sign-in, so that the list never falls back to an older index. No values. */
import type { Entry, History, Version } from '../model/entry.ts'
import { sessions } from './session.ts'

/** The maps are by path. */
interface Memory {
  readonly histories: Map<string, { readonly history: History | undefined; readonly at: number }>
  /** The result of checking the field names of one version. */
  readonly formats: Map<string, Pick<Version, 'number' | 'at'> & { readonly loss: string | undefined }>
  readonly written: Map<string, Entry>
}

const memories = new Map<string, { readonly token: string | undefined; readonly memory: Memory }>()

// The next person to sign in may have fewer permissions.
addEventListener('session', () => {
  for (const [env, { token }] of memories) if (sessions.get(env)?.token !== token) memories.delete(env)
})

export function memoryOf(env: string): Memory {
  const memory = memories.get(env)?.memory ?? { histories: new Map(), formats: new Map(), written: new Map() }
  if (!memories.has(env)) memories.set(env, { token: sessions.get(env)?.token, memory })
  return memory
}

/** The list then shows and checks the entry, even if the change list could not be written. */
export function rememberWrite(env: string, entry: Entry): void {
  const { histories, written } = memoryOf(env)
  histories.delete(entry.path)
  written.set(entry.path, entry)
}
