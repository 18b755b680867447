/** Finds DAG code that looks up an entry which its pod's role may not read. Pure. */
import { isAdminProject } from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Code, readersOf } from './chart-sharing.ts'
import { teamsWithWorkers } from './hub-pods.ts'
import type { ReleaseFinding } from './release-findings.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type DagCode = Pick<Code, 'files' | 'uses' | 'launches'>

/** A finding is only a warning if the lookup has a default, or if the code does not show which team runs it. */
export function sharingFindings(
  open: Pick<OpenHub, 'hub' | 'target'>,
  dags: DagCode,
  release: string,
): ReleaseFinding[] {
  const [{ hub }, withWorkers] = [open, teamsWithWorkers(open)]
  const teams = hub.projects.flatMap(({ name }) =>
    withWorkers.includes(name) || !isAdminProject(hub, name) ? name : [],
  )
  const entries = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  return dags.uses.flatMap((use): ReleaseFinding | [] => {
    const entry = entries.get(`${use.kind}:${use.id}`)
    if (entry === undefined || entry.sharedWith === 'all' || use.how === 'written') return []
    const allowed = [entry.project, ...(entry.sharedWith ?? [])]
    const readers = readersOf(entry, { ...dags, uses: [use], alerts: [], teams, dagFolder: undefined, config: '' })
    const [first] = readers
    if (first === undefined || readers.some(({ team = '' }) => allowed.includes(team))) return []
    return {
      severity: use.hasDefault || readers.some(({ team }) => team === undefined) ? 'warning' : 'error',
      kind: 'release',
      name: release,
      message: `${entry.id} is not shared with ${first.why}`,
      hint: `if that code needs the entry, add \`share_with\` or \`shared: true\` to it in plenum.yaml, and run ${plenum('apply')}`,
    }
  })
}
