/**
 * Reads the entries that plenum.yaml currently declares. The declarations published to Vault (the catalogs) may be
 * outdated, because they date from the environment's last apply.
 */
import { capabilitiesOn } from '../../core/apply/index.ts'
import { inSession } from '../../core/entries/find.ts'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { catalogOf, catalogPath, projectsLeftOut, vaultNameOf } from '../../hub/index.ts'
import type { DeclaredProject } from '../../hub/ui-format.ts'

/**
 * Returns the declared entries of each project, limited to the projects whose published declarations the token may read
 * in Vault.
 */
export function declaredProjects(open: OpenHub, signal: AbortSignal): Promise<DeclaredProject[]> {
  return inSession(open, { observer: silent, signal }, 'look', async ({ hub, client, mount }) => {
    const leftOut = projectsLeftOut(hub)
    const projects = hub.projects.filter(({ name }) => !leftOut.has(name))
    const pathOf = (name: string) => `${mount}/data/${catalogPath(hub.name, vaultNameOf(hub, name))}`
    const paths = projects.map(({ name }) => pathOf(name))
    const may = await capabilitiesOn(client, paths, signal)
    return projects
      .filter(({ name }) => may(pathOf(name), 'read') === true)
      .map((one) => ({ project: one.name, entries: catalogOf(hub, one).flatMap(({ entries }) => entries) }))
  })
}
