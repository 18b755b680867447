/** Declares the entries that one request of the web UI adds, with a single edit of plenum.yaml. */
import type { DeclaredEntry } from '../../hub/index.ts'
import { type EntriesDeclared, declareIn } from './declare.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { mayServe, serveAdded } from './serve-added.ts'
import { pathsOfNew } from './add.ts'
import { readSecretVersions } from '../../vault/index.ts'
export interface AddedEntry extends Pick<DeclaredEntry, 'kind' | 'id' | 'project'> {
  /** For an environment variable: whether its value is not secret. */
  readonly isSetting?: boolean | undefined
}

/** With `isDryRun`, the entries need not exist yet. @throws {CommandError | ProblemsError | VaultError} */
export function declareAdded(
  hub: OpenHub,
  added: readonly AddedEntry[],
  options: EntryOptions,
): Promise<EntriesDeclared> {
  return inSession(hub, options, 'change', async (session) => {
    const { client, mount, signal } = session
    const declared = new Set(hub.hub.entries.map(({ path }) => path))
    const fresh = added
      .map((one) => ({ ...one, ...pathsOfNew(hub.hub, one) }))
      .filter(({ path }) => !declared.has(path))
    const entries = await mapBounded(fresh, client.pace, async (one) => ({
      ...one,
      declared: undefined,
      stored: await readSecretVersions(client, mount, one.path, signal),
    }))
    const hasVariables = entries.some(isEnvVarEntry)
    const updatesPolicies = hasVariables && (await mayServe(session))
    const result = await declareIn(session, entries, async () => options.isDryRun !== true, { updatesPolicies })
    if (!hasVariables) return result
    const unfinished = result.status === 'saved' && updatesPolicies ? await serveAdded(session) : []
    return { ...result, notes: [...result.notes, ...unfinished, 'restart Airflow, so that it gets the new variables'] }
  })
}
