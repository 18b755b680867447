/** Recognizes compose files that name a Vault on this machine, which `plenum upgrade` rewires. */
import { upgradeNeeded } from '../../../base/findings/upgrade-needed.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { OLD_ENVIRONMENT } from '../../../core/runtime/old-wiring.ts'
import type { Project } from './project.ts'

/** Whether Airflow's services mount this environment's credentials by its name. */
export function namesEnvironment(project: Project, environment: string): boolean {
  const folder = `.plenum/credentials/${environment}/airflow`
  return project.airflow().some(({ mounts }) => mounts.some(({ source }) => source.includes(folder)))
}

export function hasOldFiles(project: Project, { hub, environment, target }: OpenHub): boolean {
  const former = hub.environments.has(OLD_ENVIRONMENT) ? [] : [OLD_ENVIRONMENT]
  return target.kind === 'service' && [environment, ...former].some((name) => namesEnvironment(project, name))
}

/** @throws {CommandError} */
export function requireCurrentFiles(project: Project, open: OpenHub): void {
  if (open.isUpgrading !== true && hasOldFiles(project, open))
    throw upgradeNeeded(project.deployment.files[0] ?? '', open.environment)
}
