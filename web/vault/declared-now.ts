/** Brings the catalogs up to date with the plenum.yaml of a local `plenum ui`, so that lists agree with `plenum list`. */
import type { Catalog } from '../../src/hub/catalog-format.ts'
import type { DeclaredProject } from '../../src/hub/ui-format.ts'
import { type Catalogs, entryIn, nameOf } from '../model/entry.ts'
import { messageOf } from '../words.ts'
import { runLocally } from './local.ts'
import { isRefusal } from './request.ts'

/** The server runs only a few actions at once, and the status checks need them. */
let previous: Promise<unknown> = Promise.resolve()

/** If the file cannot be read, the catalogs stay as they are, with a `warning`. */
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
    if (!isRefusal(error, 'refused', 'away')) throw error
    return { catalogs, warning: `${env} is shown as of its last apply, without plenum.yaml. ${messageOf(error)}` }
  }
}

/** Only adds and removes entries. The others keep their applied fields, which describe what Vault has. */
function updated(catalog: Catalog, projects: readonly DeclaredProject[]): Catalog {
  const current = projects.find(({ project }) => project === catalog.project)
  if (current === undefined) return catalog
  const applied = new Map(catalog.entries.map((entry) => [entry.path, entry]))
  const entries = current.entries.map((entry) => {
    // A change of the teams' folders may not be applied either.
    const { path } = entryIn(catalog, entry.kind, nameOf(entry))
    return applied.get(path) ?? { ...entry, path, copies: [] }
  })
  return { ...catalog, entries }
}
