/**
 * The paths of the lists that name each role's environment variables, and the policy rules for lists and values. Pure.
 *
 * Invariant: only the operator and pipelines may write a list. Whoever does chooses names such as PGHOST for Airflow.
 */
import { envVarsOf } from '../env-vars.ts'
import type { Hub } from '../hub.ts'
import { ownFolder, vaultNameOf, projectFolder } from '../layout.ts'
import { mayRead } from './access-policies.ts'
import type { PolicyRule } from './policy-text.ts'
import { centralReader, isReader } from './readers.ts'
import type { RolePurpose } from './role.ts'
import { ENV_FOLDERS } from '../env-var-entry.ts'

export const ENV_VARS_RULE = 'listed under env_vars'
export const ENV_FOLDER_RULE = 'environment variables'

export const envVarListsFolder = (hub: Pick<Hub, 'name'>): string => `${ownFolder(hub)}/env-vars`

export function envVarListPath(hub: Hub, purpose: RolePurpose): string {
  const own = 'project' in purpose ? `-${vaultNameOf(hub, purpose.project)}` : ''
  return `${envVarListsFolder(hub)}/${purpose.kind}${own}`
}

/** A team's list has only its own variables, so that its pipeline can write it without the other teams' files. */
export function listsReadBy(hub: Hub, purpose: RolePurpose): string[] {
  const shared: RolePurpose[] = purpose.kind === 'team' ? [{ kind: 'shared' }] : []
  return [...shared, purpose].map((one) => envVarListPath(hub, one))
}

/** Returns the folders with the variables of a role of Airflow. */
export function envFoldersOf(hub: Hub, purpose: RolePurpose): string[] {
  const projects =
    purpose.kind === 'airflow' ? hub.projects.map(({ name }) => name) : purpose.kind === 'team' ? [purpose.project] : []
  return projects.map((project) => `${projectFolder(hub, project)}/${ENV_FOLDERS[0]}`)
}

/** A role may always read its lists, or an Airflow would not start once its last variable is removed. */
export function envVarRules(hub: Hub, purpose: RolePurpose): PolicyRule[] {
  if (!isReader(purpose) && purpose.kind !== 'project') return []
  const data = `${hub.vault.mount}/data`
  const variables = envVarsOf(hub, purpose)
  // Whole folders, so that a new variable needs no change of the policy.
  const folders = new Set(variables.length === 0 ? [] : envFoldersOf(hub, purpose))
  const outside = variables.filter(
    ({ entry, path }) =>
      (entry.kind === 'secret') !== (purpose.kind === 'project') && !folders.has(path.slice(0, path.lastIndexOf('/'))),
  )
  return [
    ...listsReadBy(hub, purpose).map((path) => mayRead(`${data}/${path}`, 'the names under env_vars')),
    ...[...folders].map(
      (folder): PolicyRule => ({ path: { below: `${data}/${folder}` }, capabilities: ['read'], why: ENV_FOLDER_RULE }),
    ),
    ...[...new Set(outside.map(({ path }) => path))].map((path) => mayRead(`${data}/${path}`, ENV_VARS_RULE)),
  ]
}

/** Returns the paths of the lists that a login for one project, or for the whole hub, compares with plenum.yaml. */
export function listPlaces(hub: Hub, project?: string): Record<'own' | 'others', PolicyRule['path'][]> {
  const data = `${hub.vault.mount}/data`
  if (project === undefined) return { own: [{ below: `${data}/${envVarListsFolder(hub)}` }], others: [] }
  const exact = (purpose: RolePurpose): PolicyRule['path'] => ({ exact: `${data}/${envVarListPath(hub, purpose)}` })
  const kinds = hub.teams === undefined ? (['project'] as const) : (['project', 'team'] as const)
  return { own: kinds.map((kind) => exact({ kind, project })), others: [exact(centralReader(hub))] }
}
