/** A compose project on the Docker engine, which need not have a hub yet. Finding it runs none of the project's code. */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { run } from '../../../base/system/run.ts'
import { realPath } from '../../../core/runtime/consent-records.ts'
import { envSourceOf, processEnvOf, type ProcessEnvOptions } from '../../../core/runtime/process-env.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import type { Container } from '../../../core/workloads/containers.ts'
import { listContainers } from '../../../core/workloads/docker.ts'
import {
  chosenComposeFiles,
  ImportError,
  readContainers,
  readProjectNames,
  type Container as Service,
} from '../../../sources/read/index.ts'
import { diskFilesWith } from '../files.ts'
import { reading } from '../reading.ts'
import { findDocker } from '../../../core/runtime/service/docker.ts'

export interface Stack {
  readonly name: string
  readonly docker: string
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  readonly signal: AbortSignal
  readonly files: readonly string[]
  /** The base of relative paths. Default: the folder of the first file. */
  readonly directory?: string
  readonly services: readonly Service[]
  /** See `ProjectNames`. */
  readonly volumes: readonly string[]
  /** The project's containers when the stack was found, without those of `compose run`. */
  readonly containers: readonly Container[]
}

export interface StackOptions extends ProcessEnvOptions {
  /** Default: the files that docker compose uses in the folder. */
  readonly files?: readonly string[] | undefined
  readonly signal: AbortSignal
}

/** @throws {ImportError} 'import-containers' */
export async function findStack(folder: string, options: StackOptions): Promise<Stack> {
  const cwd = resolve(folder)
  const env = { ...processEnvOf(options), PWD: cwd }
  const scope = { env: envSourceOf({ processEnv: env }), files: diskFilesWith(new Map()), calledIn: cwd }
  const paths = options.files ?? reading(folder, () => chosenComposeFiles(cwd, readdirSync(cwd), scope))
  const texts = paths.flatMap((path) => scope.files.read(resolve(cwd, path)) ?? [])
  const files = texts.map(({ path }) => path)
  const [first] = files
  if (first === undefined) throw containersError(`no compose file found in ${folder}`)
  const docker = findDocker(cwd, env)
  if (docker === undefined) throw containersError('docker not found on PATH')
  const { signal } = options
  const all = await listContainers(docker, env, signal)
  if (!Array.isArray(all)) throw containersError(all.message, all.hint)
  const { project, volumes } = readProjectNames(texts, scope)
  const started = [...new Set(all.flatMap((one) => (one.files?.includes(realPath(first)) ? one.project : [])))]
  const [name = project, other] = started.includes(project) ? [project] : started
  if (other !== undefined) throw containersError(`these files run as both ${name} and ${other}`, NAME_HINT)
  const containers = all.filter((one) => one.project === name)
  const foreign = containers.find((one) => one.folder !== realPath(dirname(first)) && existsSync(one.folder))
  if (foreign !== undefined)
    throw containersError(`the compose project ${name} was started in ${foreign.folder}`, NAME_HINT)
  return { name, docker, cwd, env, signal, files, volumes, containers, services: readContainers(texts, scope) }
}

const NAME_HINT = "set COMPOSE_PROJECT_NAME to the name of this folder's project"

/** Finds the stack again, after its files or containers have changed. */
export function refreshed({ cwd, files, env, signal }: Stack): Promise<Stack> {
  return findStack(cwd, { files, processEnv: env, signal })
}

/** Returns false if no container, volume or mounted folder can hold a database. */
export async function mayHaveData(stack: Stack): Promise<boolean> {
  const { name, containers, services, volumes } = stack
  const isMounted = services
    .flatMap(({ mounts, environment }) => mounts.map((one) => ({ ...one, data: environment.get('PGDATA')?.reveal() })))
    .some(({ source, target, data }) =>
      existsSync(DATA_PATH.test(target) || data?.startsWith(target) ? source : join(source, 'airflow.db')),
    )
  if (isMounted || containers.some(({ service }) => service !== VAULT_SERVICE)) return true
  const list = (...filter: string[]): Promise<string[]> => runDocker(stack, ['volume', 'ls', '--quiet', ...filter])
  if ((await list('--filter', `label=com.docker.compose.project=${name}`)).length > 0) return true
  return (await list()).some((volume) => volumes.includes(volume))
}

const DATA_PATH = /^\/(?:var\/lib|bitnami)\/(?:postgres|pgsql|mysql|mariadb)|\.db$/

export function isStopped({ status }: Container): boolean {
  return ['created', 'exited', 'dead'].includes(status)
}

export function envFilesOfStack({ containers }: Stack): readonly string[] {
  return containers.find((one) => one.envFiles.length > 0)?.envFiles ?? []
}

export function composeArgs(stack: Stack, ...args: string[]): string[] {
  const { name, files, directory } = stack
  return [
    'compose',
    `--project-name=${name}`,
    ...(directory === undefined ? [] : [`--project-directory=${directory}`]),
    ...files.map((file) => `--file=${file}`),
    ...envFilesOfStack(stack).map((file) => `--env-file=${file}`),
    ...args,
  ]
}

/** Returns the lines of output. Docker's messages are not shown, because they may quote a line of `.env`. */
export async function runDocker(
  { docker, cwd, env, signal }: Pick<Stack, 'docker' | 'cwd' | 'env'> & { readonly signal: AbortSignal | undefined },
  args: readonly string[],
): Promise<string[]> {
  const { failure, stdout } = await run(docker, args, { cwd, env, signal })
  if (failure === undefined) return stdout.split('\n').filter(Boolean)
  throw containersError(`\`docker ${args.join(' ')}\` ${failure}`, 'run that command to see why')
}

export function containersError(message: string, hint?: string): ImportError {
  return new ImportError('import-containers', message, { hint })
}
