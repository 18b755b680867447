/** Decides whether the compose file leaves the environment to each machine, as `airflow.compose` says. */
import { CommandError } from '../../../base/findings/failure.ts'
import { MOUNTED } from '../../../core/runtime/credential-files.ts'
import { roleFoldersIn } from '../../../core/workloads/role-folders.ts'
import { accessOf, centralReader, roleOf, setValue } from '../../../hub/index.ts'
import type { Project } from '../project/project.ts'
import type { VaultRoute } from './reach-vault.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function withChosenLayout(project: Project, route: VaultRoute): VaultRoute {
  const { hub, target } = route.hub
  const hasFolder = project.hasContainers && roleOf(accessOf(hub, target), centralReader(hub)).login === undefined
  if (hub.airflow.compose === true || !hasFolder) return route
  return {
    ...route,
    hub: { ...route.hub, hub: { ...hub, airflow: { ...hub.airflow, compose: true } } },
    declare: (text) => setValue(route.declare(text), ['airflow', 'compose'], true),
  }
}

/**
 * Fails instead of only leaving the wiring alone: the values would leave the files for a Vault that the containers do
 * not read.
 * @throws {CommandError} if the containers read another environment
 */
export function requireSameEnvironment(project: Project, { hub: open }: VaultRoute): void {
  const { hub, target, served } = open
  const mounts = project.airflow().flatMap((one) => one.mounts.filter((mount) => mount.target === MOUNTED.target))
  const [named] = roleFoldersIn(mounts.map(({ source }) => source))
  // A clone that has not chosen yet is a developer's.
  const [local] = [...hub.environments].find(([, one]) => one.kind === 'service') ?? []
  const isOpen = target.kind === 'remote' && hub.airflow.compose === true
  const environment = named?.environment ?? served?.environment ?? (isOpen ? local : undefined) ?? open.environment
  if (mounts.length === 0 || environment === open.environment || !hub.environments.has(environment)) return
  throw new CommandError('folder-environment', `this folder's containers read ${environment}; nothing was changed`, {
    hint: [
      `run ${plenum('adopt', environment)}, whose compose file serves every environment`,
      `to copy the values, run \`plenum promote --from ${environment} --to ${open.environment}\``,
      `to make the containers read ${open.environment}, then run ${plenum('up --switch', open.environment)}`,
    ].join('\n'),
  })
}
