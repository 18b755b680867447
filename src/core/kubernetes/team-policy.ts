/**
 * Generates an Airflow task policy that routes each team's tasks to that team's workers or pods, so that DAGs need no
 * changes.
 *
 * The policy does not enforce isolation: a task that sets its own queue keeps it.
 */
import { envItems } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { pythonSource } from '../../base/system/python-package.ts'
import { type TeamPods, teamFolder } from './pod-setup.ts'

export const SHARED_ONLY =
  'the chart runs one triggerer and one DAG processor for all teams. Like the default workers, they can read only shared entries. Share the entries that deferred tasks, DAG callbacks and top-level DAG code need'

const BEGIN = '# BEGIN plenum'
const END = '# END plenum'
const BLOCK = new RegExp(String.raw`\n*^${BEGIN}\b[^]*?^${END}$\n?`, 'm')

/**
 * Returns the team that owns a DAG file, based on its path under the DAG folder. The generated Python policy uses the
 * same logic.
 */
export function teamOfDagFile(path: string, teams: readonly string[]): string | undefined {
  const parts = path.replace(/\.[^./]+$/, '').split('/')
  const names = parts.map((part) => part.toLowerCase().replaceAll('-', '_'))
  return names
    .flatMap((name) => [name, name.replace(/^(?:project|team)_/, '')])
    .flatMap((name) => teams.filter((team) => team.replaceAll('-', '_') === name))[0]
}

/** Returns a project file's path under the DAG folder, which is `dagFolder` if the file is there, or else `dags`. */
export function belowDagFolder(path: string, dagFolder: string | undefined): string {
  return path.startsWith(`${dagFolder}/`) ? path.slice(`${dagFolder}/`.length) : path.replace(/^(?:.*?\/)?dags\//, '')
}

/**
 * Adds or updates the policy in `text`, the contents of airflow_local_settings.py. If there are no teams, removes the
 * policy.
 */
export function withTeamPolicy(text: string, teams: readonly RoutedTeam[], hasPods: boolean): string {
  const own = text.replace(BLOCK, '\n').trimEnd()
  if (teams.length === 0) return BLOCK.test(text) ? own : text
  const table = teams.map((team) => {
    const route = { queue: team.queue, ...(hasPods ? podOverride(team) : {}) }
    return `    ${literal(team.project.replaceAll('-', '_'))}: ${literal(route)},\n`
  })
  const code = pythonSource('programs/team_policy.py').replace(/^"""[^]*?"""\s*/, '')
  const block = `${BEGIN}: runs each team's tasks with that team's access to Vault. \`plenum adopt\` rewrites this block.
${code}

PLENUM_TEAMS.update({
${table.join('')}})
${END}
`
  return own === '' ? block : `${own}\n\n${block}`
}

export type RoutedTeam = TeamPods & { readonly account: string }

/**
 * Returns only the pod settings that differ from the chart's pod template, because a duplicate volume would make the
 * pod invalid.
 */
function podOverride(team: RoutedTeam): Readonly<Record<string, Json>> {
  const [mount] = teamFolder(team).mounts
  const secrets = mount === undefined ? [] : [{ name: mount.name, path: mount.mountPath, secret: team.secret ?? '' }]
  return { account: team.account, env: teamEnv(team), secrets }
}

/**
 * Returns the one variable in which a role's pods differ from the release's configuration. They need no `[workers]`
 * backend: without one, the tasks of Airflow 3 use `[secrets]`.
 */
export function teamEnv({ settings }: Pick<TeamPods, 'settings'>): ReturnType<typeof envItems> {
  return envItems(settings.filter(({ key }) => key.startsWith('backend_kwargs')))
}

export interface Route {
  /** The team's name, with `_` for `-`. */
  readonly team: string
  readonly queue: string
  /** The service account of the team's task pods. Set only with KubernetesExecutor. */
  readonly account: string | undefined
}

/** Reads the policy's table back from airflow_local_settings.py. */
export function routesIn(text: string): Route[] {
  const rows = text.includes('PLENUM_TEAMS')
    ? text.matchAll(/"(\w+)": \{"queue":"([^"]+)"(?:,"account":"([^"]+)")?/g)
    : []
  return [...rows].map(([, team = '', queue = '', account]) => ({ team, queue, account }))
}

/** Returns a Python literal. JSON is valid Python as long as it contains no booleans or null. */
function literal(value: Json): string {
  return JSON.stringify(value)
}
