/** Updates plenum.yaml through a local `plenum ui` when entries are created, deleted or undeleted. */
import { groupBy } from '../../src/base/collections/groups.ts'
import { type DeclarationResponse, MAX_DECLARATIONS } from '../../src/hub/formats/ui-format.ts'
import { isLocal, runLocally } from './local.ts'
import { forgetCatalogs } from './read-catalogs.ts'
import type { Write } from './writes.ts'

/**
 * Adds or removes the declarations for `writes`. A dry run changes nothing and returns the files that would be edited.
 * `settings` has the IDs of the new environment variables that are not secret.
 */
export async function editDeclarations(
  writes: readonly Write[],
  isDryRun: boolean,
  settings: ReadonlySet<string> = new Set(),
): Promise<DeclarationResponse> {
  const wanted = writes.flatMap((write) => {
    const { env, entry } = write.seen
    if (!isLocal || entry.catalog === undefined || write.declaration === undefined) return []
    const named = { kind: entry.kind, id: entry.id, project: entry.catalog.project, isSetting: settings.has(entry.id) }
    return [{ env, change: write.declaration, entry: named }]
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
