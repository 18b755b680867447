/**
 * The environment variables that a project lists under `env_vars`, and the roles that get them. Pure.
 *
 * Invariant: a variable takes its value from an entry of its own project. With `teams: apart`, it reaches other teams
 * and the shared processes only if that entry is shared with all, and plenum.yaml itself declares the project.
 */
import { connectionEnvName, variableEnvName } from '../airflow/ids.ts'
import type { DeclaredEntry, EnvVar, Hub } from './hub.ts'
import { findProject } from './layout.ts'
import { isRoleInUse, pathForReader } from './access/readers.ts'
import type { RolePurpose } from './access/role.ts'
import { entriesWith } from './pages.ts'
import { isForAirflow, TO_AIRFLOW } from './env-var-entry.ts'

export interface DeliveredVar extends EnvVar {
  readonly entry: DeclaredEntry
  /** Where the role reads the entry, relative to the mount. */
  readonly path: string
}

/** Returns the variables for Airflow's processes with this role, or for a project's services. */
export function envVarsOf(hub: Hub, purpose: RolePurpose): DeliveredVar[] {
  return entriesWith(hub, 'envVars').flatMap((entry) => {
    if (entry.envVars === undefined || !reaches(hub, entry, purpose)) return []
    const path = purpose.kind === 'project' ? entry.path : pathForReader(hub, purpose, entry)
    return entry.envVars
      .filter((one) => purpose.kind === 'project' || isForAirflow(one))
      .map((one) => ({ ...one, entry, path }))
  })
}

/** Returns the variables from service secrets that Airflow gets. Any other only mirrors a connection or variable. */
export function secretEnvVars(hub: Hub): DeliveredVar[] {
  return envVarsOf(hub, { kind: 'airflow' }).filter(({ entry }) => entry.kind === 'secret')
}

/** Returns the `AIRFLOW_CONN_` or `AIRFLOW_VAR_` variable that answers a lookup if Vault has no such entry. */
export function envVarDefining(hub: Hub, kind: string, id: string): DeliveredVar | undefined {
  if (kind !== 'connection' && kind !== 'variable') return undefined
  const name = kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
  return secretEnvVars(hub).find((one) => one.name === name)
}

export { isForAirflow, TO_AIRFLOW }

/** Returns the fields that only settings read. */
export function settingFields(envVars: readonly EnvVar[] = []): Set<string> {
  const fields = new Set(envVars.map(({ field }) => field))
  for (const { field, isSetting } of envVars) if (!isSetting) fields.delete(field)
  return fields
}

export const containersOf = ({ to = [] }: Pick<EnvVar, 'to'>): string[] =>
  [...new Set(to)].filter((name) => name !== TO_AIRFLOW)

/** The variables that one project gives one compose service. */
export interface ContainerEnv<Variable = DeliveredVar> {
  readonly project: string
  readonly service: string
  /** Includes the project, so that the compose file decides whose variables a service gets. */
  readonly file: string
  readonly variables: readonly Variable[]
}

export const envFileName = (project: string, service: string): string => `${service}@${project}.env`

/** A service has its file even in an environment that leaves out all of its entries, because Compose requires it. */
export function containerEnvsOf(hub: Hub): ContainerEnv[] {
  const broken = new Set(hub.broken?.map(({ entry }) => entry.project))
  return hub.projects.flatMap(({ name: project, services = [] }) => {
    const listed = services.length === 0 ? [] : envVarsOf(hub, { kind: 'project', project })
    return (broken.has(project) ? [] : services).map((service) => ({
      project,
      service,
      file: envFileName(project, service),
      variables: listed
        .filter(({ to }) => to?.includes(service))
        .map((one) => ({ ...one, name: one.alias ?? one.name })),
    }))
  })
}

function reaches(hub: Hub, entry: DeclaredEntry, purpose: RolePurpose): boolean {
  const isOwn = (purpose.kind === 'team' || purpose.kind === 'project') && entry.project === purpose.project
  const getsShared = purpose.kind === 'team' || purpose.kind === 'shared'
  return purpose.kind === 'airflow' || isOwn || (getsShared && reachesAllTeams(hub, entry))
}

export function reachesAllTeams({ projects }: Hub, { project, sharedWith }: DeclaredEntry): boolean {
  return sharedWith === 'all' && findProject(projects, project)?.file === undefined
}

/** Whether the role is of a team or project, and delivers neither an entry nor a variable. */
export function isRoleIdle(hub: Hub, role: { readonly purpose: RolePurpose }): boolean {
  const { purpose } = role
  if (!('project' in purpose) || isRoleInUse(hub, role)) return false
  return purpose.kind !== 'project' || envVarsOf(hub, purpose).length === 0
}
