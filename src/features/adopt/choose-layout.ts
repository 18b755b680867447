/** Decides whether the compose file leaves the environment to each machine, as `airflow.compose` says. */
import { MOUNTED } from '../../core/runtime/credential-files.ts'
import { roleFoldersIn } from '../../core/workloads/role-folders.ts'
import { accessOf, centralReader, roleOf, setValue } from '../../hub/index.ts'
import { inEnvironment, NotWirable } from './model/step.ts'
import type { Project } from './project.ts'
import type { VaultRoute } from './reach-vault.ts'
import { keepsOldStart } from './waiting.ts'

/** `isChosen` is true if the user passed `--vault`. */
export function withChosenLayout(project: Project, route: VaultRoute, isChosen: boolean): VaultRoute {
  const { hub, target } = route.hub
  const hasFolder = project.hasContainers && roleOf(accessOf(hub, target), centralReader(hub)).login === undefined
  const isOld = route.keys !== undefined || keepsOldStart(project, route.hub, isChosen)
  if (hub.airflow.compose === true || !hasFolder || isOld) return route
  return {
    ...route,
    hub: { ...route.hub, hub: { ...hub, airflow: { ...hub.airflow, compose: true } } },
    declare: (text) => setValue(route.declare(text), ['airflow', 'compose'], true),
  }
}

/** @throws {NotWirable} if the edits would point the containers at another environment */
export function requireSameEnvironment(project: Project, { hub: open }: VaultRoute): void {
  const mounts = project.airflow().flatMap((one) => one.mounts.filter(({ target }) => target === MOUNTED.target))
  const named = roleFoldersIn(mounts.map(({ source }) => source))[0]?.environment
  const environment = named ?? (open.served ?? open).environment
  if (mounts.length === 0 || environment === open.environment || !open.hub.environments.has(environment)) return
  throw new NotWirable(`this folder's containers read ${environment}, and adopt does not change that`, [
    ...(named === undefined ? [] : [inEnvironment('plenum adopt --allow-dirty', { ...open, environment })]),
    inEnvironment('plenum up --switch', open),
  ])
}
