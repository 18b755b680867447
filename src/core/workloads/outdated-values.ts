/** Compares the variables of a service's running containers with its env file. */
import { plenum } from '../../base/findings/command-line.ts'
import { join } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { ContainerEnv } from '../../hub/env-vars.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import { ENV_LINES } from '../env-files/env-text.ts'
import { envFolderOf } from '../runtime/compose-links.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { isReadable } from '../runtime/role-files.ts'

type Env = ContainerEnv<{ readonly name: string }>

/** Returns undefined if the file is missing or another user's. */
function readEnvFile(open: OpenHub, { file }: Env): Sensitive<string> | undefined {
  const path = join(envFolderOf(open), file)
  return isReadable(path) ? sensitive(readStoredFile(path).toString()) : undefined
}

/** Returns the variables whose value in a running container of the service differs from the env file's text. */
export function oldVariables(env: Env, containers: readonly InspectedContainer[], text: Sensitive<string>): string[] {
  const own = containers.filter((one) => one.isRunning && one.service === env.service)
  const lines = text.reveal().split('\n')
  const isOld = (name: string, value: Sensitive<string> | undefined): boolean =>
    value !== undefined && !lines.includes(ENV_LINES.compose(name, value.reveal()))
  return env.variables.flatMap(({ name }) =>
    own.some(({ variables }) => isOld(name, variables.get(name))) ? name : [],
  )
}

/** `expected` is the text that the file should have. Without it, only the names are compared. */
export function outdatedValues(
  open: OpenHub,
  env: Env,
  containers: readonly InspectedContainer[],
  expected: Sensitive<string> | undefined = readEnvFile(open, env),
): { readonly message: string; readonly hint: string }[] {
  const { service, project, file } = env
  const own = containers.filter((one) => one.isRunning && one.service === service)
  const names = env.variables.map(({ name }) => name)
  const lacking = names.filter((name) => own.some(({ variables }) => !variables.has(name)))
  const old = expected === undefined ? [] : oldVariables(env, own, expected)
  const start = `run \`docker compose up -d ${service}\``
  const joined =
    open.served?.host === undefined
      ? ''
      : `, and that the operator has run ${plenum(`credentials assign ${project} --host NAME`)}`
  const found = []
  if (lacking.length > 0)
    found.push({
      message: `container ${service} lacks ${lacking.join(', ')}`,
      hint: `${start}. If that changes nothing, check that its env_file has .plenum/compose/env/${file}${joined}`,
    })
  if (old.length > 0)
    found.push({
      message: `container ${service} runs with an old value, or another environment's, of ${old.join(', ')}`,
      hint: `${start} once its env file is current. If that changes nothing, its \`environment\` sets another value: remove that line, or if it is the right one, remove the service from \`to\``,
    })
  return found
}
