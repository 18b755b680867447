/** Chooses the project for an entry that nobody assigned to one. Pure, and also runs in the browser. */

const FIRST = 'main'
const UNASSIGNED = 'unassigned'
/** The names of a project that belongs to no team. `plenum adopt` creates `shared` or `common`. */
const WITHOUT_TEAM = [UNASSIGNED, 'shared', 'common']

/** Returns a new name only if the hub has no project, or several that all belong to teams. */
export function defaultProject(projects: readonly string[]): string {
  const [only = FIRST, ...others] = projects
  return others.length === 0 ? only : (WITHOUT_TEAM.find((name) => projects.includes(name)) ?? UNASSIGNED)
}
