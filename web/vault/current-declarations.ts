/**
 * Adds unapplied changes from plenum.yaml to the declarations read from Vault, so that the web UI matches `plenum
 * list`. This works only with a local `plenum ui`, which can read the file.
 */
import type { Catalog } from '../../src/hub/catalog-format.ts'
import type { DeclaredProject } from '../../src/hub/ui-format.ts'
import { type Catalogs, entryIn, nameOf } from '../model/entry.ts'
import { messageOf } from '../format.ts'
import { runLocally } from './local.ts'
import { isRequestFailure } from './request.ts'

/**
 * The last queued request for plenum.yaml's declarations. Each request waits for the previous one. `plenum ui` runs
 * only a few actions at once, so parallel requests could hold up the status checks.
 */
let previous: Promise<unknown> = Promise.resolve()

/**
 * Returns the catalogs with the current declarations. If plenum.yaml cannot be read, returns them unchanged with a
 * `warning`.
 */
export async function withCurrentDeclarations(
  env: string,
  catalogs: Catalogs,
): Promise<{ catalogs: Catalogs; warning?: string }> {
  const reading = previous.then(() => runLocally(env, 'declared', {}))
  previous = Promise.allSettled([reading])
  try {
    const projects = await reading
    const [first, ...rest] = catalogs
    return { catalogs: [updated(first, projects), ...rest.map((one) => updated(one, projects))] }
  } catch (error) {
    if (!isRequestFailure(error, 'refused', 'unavailable')) throw error
    return {
      catalogs,
      warning: `Cannot read plenum.yaml, so ${env} is shown as of its last apply. ${messageOf(error)}`,
    }
  }
}

/**
 * Adds and removes entries so that the catalog matches plenum.yaml. Existing entries keep their fields from the last
 * apply, because those fields describe what is in Vault.
 */
function updated(catalog: Catalog, projects: readonly DeclaredProject[]): Catalog {
  const current = projects.find(({ project }) => project === catalog.project)
  if (current === undefined) return catalog
  const applied = new Map(catalog.entries.map((entry) => [entry.path, entry]))
  const entries = current.entries.map((entry) => {
    // Compute the path with the folder layout from the last apply. The layout in plenum.yaml may have changed since
    // then.
    const { path } = entryIn(catalog, entry.kind, nameOf(entry))
    return applied.get(path) ?? { ...entry, path, copies: [] }
  })
  return { ...catalog, entries }
}
