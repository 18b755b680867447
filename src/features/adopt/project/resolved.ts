/** Asks Compose which variables it gives each service. `docker compose config` runs none of the project's code. */
import { parseRecord } from '../../../base/json/record.ts'
import { type Json, sensitive } from '../../../base/sensitive/index.ts'
import { decodeText } from '../../../base/text/index.ts'
import { composeFlags } from '../../../core/docker/project.ts'
import { findDocker, runDocker, SLOW_MS } from '../../../core/docker/run.ts'
import { withoutDelivered } from '../../../core/runtime/delivered.ts'
import { isMapping, valueAt } from '../../../hub/value.ts'
import type { TextFile } from '../../../sources/read/index.ts'
import { composeArgs, runInStack, type Stack } from '../../import/index.ts'
import { BACKEND_SETTING, textOf } from '../model/compose.ts'
import type { Resolved } from '../model/observed.ts'
import type { Project } from './project.ts'

const CONFIG = ['config', '--format=json']
const ALL_PROFILES = '--profile=*'

/** @throws {ImportError} */
export async function resolveServices(stack: Stack): Promise<Resolved[]> {
  // Astro has no compose file of its own.
  if (stack.services.length === 0) return []
  const all = await runDocker(stack, composeArgs(stack, ALL_PROFILES, ...CONFIG), SLOW_MS)
  // A service in an unused profile may lack its env file.
  const text =
    all.failure === undefined ? all.stdout : (await runInStack(stack, composeArgs(stack, ...CONFIG))).join('')
  return variablesIn(text, stack.services)
}

/**
 * Needs no engine. With `instead`, those compose files take the place of the ones on disk. They may hold secrets, so
 * Compose gets them on standard input, as one YAML document each.
 */
export async function resolveFiles(
  project: Project,
  signal: AbortSignal,
  instead?: readonly TextFile[],
): Promise<Resolved[] | { readonly problem: string }> {
  const { deployment, envFiles, env } = project
  const cwd = project.at(deployment.home)
  const docker = findDocker(cwd, { ...withoutDelivered(env.all()), PWD: cwd }, signal)
  if ('cause' in docker) return { problem: docker.message }
  const input = instead?.map((file) => decodeText(file).replace(/^(?:\s*#.*\n)*\s*---/, '')).join('\n---\n')
  const flags = composeFlags({ folder: cwd, files: instead ? ['-'] : project.composeFiles(), envFiles })
  const ask = (...args: string[]) => runDocker({ ...docker, cwd, input }, ['compose', ...flags, ...args])
  const all = await ask(ALL_PROFILES, ...CONFIG)
  const { failure, stdout } = all.failure === undefined ? all : await ask(...CONFIG)
  if (failure !== undefined) return { problem: `\`docker compose config\` ${failure}` }
  return variablesIn(stdout, project.containers())
}

function variablesIn(output: string, services: readonly { readonly name: string }[]): Resolved[] {
  const config = (parseRecord(output) ?? {}) as Json
  return services.flatMap(({ name: service }) => {
    const environment = valueAt(config, ['services', service, 'environment'])
    return Object.entries(isMapping(environment) ? environment : {}).flatMap(([name, value]) =>
      // The output is a compose file, in which `$$` stands for `$`.
      value === null || BACKEND_SETTING.test(name)
        ? []
        : { service, name, value: sensitive(textOf(value).replaceAll('$$', '$')) },
    )
  })
}
