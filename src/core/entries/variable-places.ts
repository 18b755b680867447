/**
 * Lists where else an environment variable must be updated after it was changed in this checkout, for example in a CI
 * pipeline. Pure.
 */
import { relative } from 'node:path'
import { isSampleFile, pipelineName, pipelinesOf, readEnvLayers } from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { Entry } from './entry.ts'

/**
 * Returns a phrase that lists where else the variable `name` must be updated. Omits the files in `except`, which this
 * command already updates.
 */
export function variablePlaces(open: OpenHub, entry: Entry, name: string, except: readonly string[] = []): string {
  const { hub, env, files, environment, target } = open
  const inFiles = readEnvLayers(hub.envFiles, env, files).files.flatMap(({ path, content }) =>
    content?.values.has(name) === true && !except.includes(path) && !isSampleFile(path)
      ? relative(hub.folder, path)
      : [],
  )
  const pipelines = pipelinesOf(target)
    .filter(({ project }) => project === undefined || project === entry.project)
    .map((one) => {
      const system = one.system === 'github' ? 'GitHub' : 'GitLab'
      return `the pipeline's ${system} environment ${pipelineName(hub, one)} in ${one.repository}`
    })
  const places = [
    ...(env.get(name) === undefined ? [] : ["this shell's environment"]),
    ...inFiles,
    ...(pipelines.length > 0 ? pipelines : [`any pipeline that applies ${environment}`]),
  ]
  return `${places.join(', ')}, and other checkouts`
}
