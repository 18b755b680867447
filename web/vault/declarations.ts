/** Updates plenum.yaml through a local `plenum ui` when entries are created, deleted or undeleted. */
import { groupBy } from '../../src/base/collections/groups.ts'
import { type DeclarationRequest, type DeclarationResponse, MAX_DECLARATIONS } from '../../src/hub/formats/ui-format.ts'
import { envVarsIn, holdsEnvVars, newEnvVarsAmong } from '../model/env-vars.ts'
import { isLocal, runLocally } from './local.ts'
import { forgetCatalogs } from './read-catalogs.ts'
import type { Write } from './writes.ts'

export interface EnvVarEdit {
  readonly change: 'list' | 'unlist' | 'relist'
  readonly fields: readonly string[]
}

/** Returns what must change under `env_vars` after the write. */
export function envVarEdits({ seen: { entry }, changes = new Map(), variable }: Write): EnvVarEdit[] {
  const listed = holdsEnvVars(entry) ? envVarsIn(entry) : []
  const removed = listed.flatMap(({ name, field }) => (changes.get(field) === 'removed' ? name : []))
  const written = [...changes].flatMap(([name, how]) => (how === 'removed' ? [] : name))
  const edits: EnvVarEdit[] =
    variable?.change === 'relist'
      ? [{ change: 'relist', fields: [variable.name] }]
      : [
          { change: 'list', fields: newEnvVarsAmong(entry, written) },
          { change: 'unlist', fields: removed },
        ]
  return edits.filter(({ fields }) => fields.length > 0)
}

/**
 * Adds or removes the declarations for `writes`. A dry run changes nothing and returns the files that would be edited.
 * `settings` has the new environment variables that are not secret.
 */
export async function editDeclarations(
  writes: readonly Write[],
  isDryRun: boolean,
  settings: ReadonlySet<string> = new Set(),
): Promise<DeclarationResponse> {
  const wanted = writes.flatMap((write) => {
    const { env, entry } = write.seen
    if (!isLocal || entry.catalog === undefined) return []
    const named = { kind: entry.kind, id: entry.id, project: entry.catalog.project }
    const edits = envVarEdits(write).map(({ change, fields }) => ({
      env,
      change: change as DeclarationRequest['change'],
      entry: { ...named, fields, settings: fields.filter((name) => settings.has(name)) },
    }))
    return edits.length === 0 && write.declaration ? [{ env, change: write.declaration, entry: named }] : edits
  })
  const responses: DeclarationResponse[] = []
  // Send the requests sequentially, because they all edit the same file.
  for (const group of groupBy(wanted, ({ env, change }) => `${env} ${change}`).values()) {
    for (const [start, { env, change }] of group.entries()) {
      if (start % MAX_DECLARATIONS !== 0) continue
      const entries = group.slice(start, start + MAX_DECLARATIONS).map(({ entry }) => entry)
      responses.push(await runLocally(env, 'declarations', { change, entries, isDryRun }))
      if (!isDryRun) forgetCatalogs(env)
    }
  }
  return {
    files: [...new Set(responses.flatMap(({ files }) => files))],
    notes: [...new Set(responses.flatMap(({ notes }) => notes))],
  }
}
