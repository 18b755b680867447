/** Narrows a hub to one of its projects, for work that is about that project alone. Pure. */
import { type HubAccess, projectOfRole } from './access.ts'
import type { Hub } from './hub.ts'

/** The hub with the entries of this project only. */
export function hubOfProject(hub: Hub, project: string): Hub {
  return {
    ...hub,
    projects: hub.projects.filter(({ name }) => name === project),
    entries: hub.entries.filter((entry) => entry.project === project),
  }
}

/** The projects that a plan of the whole hub leaves out, because one of their references is broken. */
export function projectsLeftOut({ broken = [] }: Hub): ReadonlySet<string> {
  return new Set(broken.map(({ entry }) => entry.project))
}

/** The project's own roles, with their policies. */
export function accessOfProject({ authMount, policies, roles, confinedTo }: HubAccess, project: string): HubAccess {
  const own = roles.filter((role) => projectOfRole(role) === project)
  const names = new Set(own.flatMap((role) => role.policies))
  return { authMount, policies: new Map([...policies].filter(([name]) => names.has(name))), roles: own, confinedTo }
}
