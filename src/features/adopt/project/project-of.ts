/** Finds the project of a hub that is already open. */
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { locateAirflow } from './locate.ts'
import { Project, type ProjectOptions } from './project.ts'

export function projectOf(
  { hub, environment, env, target }: OpenHub,
  interpolated?: ProjectOptions['interpolated'],
): Project {
  const options = { environment, processEnv: env.all() }
  const found = locateAirflow(hub.folder, options)
  const [file = ''] = target.airflowLocation?.compose?.files ?? []
  const deployment = found.find(({ files }) => files.includes(file)) ?? found[0]
  return new Project(hub.folder, deployment, { ...options, interpolated }, hub.airflow.version)
}
