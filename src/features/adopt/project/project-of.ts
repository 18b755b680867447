/** Finds the project of a hub that is already open. */
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { ChartOptions } from './chart-release.ts'
import { locateAirflow } from './locate.ts'
import { Project, type ProjectOptions } from './project.ts'

export function projectOf(
  { hub, environment, env, target }: OpenHub,
  { interpolated, prefersChart }: Pick<ProjectOptions & ChartOptions, 'interpolated' | 'prefersChart'> = {},
): Project {
  const options = { environment, processEnv: env.all() }
  const found = locateAirflow(hub.folder, { ...options, prefersChart })
  const [file = ''] = target.airflowLocation?.compose?.files ?? []
  const deployment = found.find(({ files }) => files.includes(file)) ?? found[0]
  return new Project(hub.folder, deployment, { ...options, interpolated }, hub.airflow.version)
}
