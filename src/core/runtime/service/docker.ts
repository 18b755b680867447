/** Checks that Docker's engine can run the service. */
import { release } from 'node:os'
import { CommandError } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { OPENBAO_IMAGE } from '../../../vault/server-hcl.ts'
import { type Docker, type DockerProblem, dockerProblem, findDocker, runDocker } from '../../docker/run.ts'
import { silent, withStep } from '../observer.ts'
import type { OpenHub } from '../open-hub.ts'
import type { Waiting } from '../embedded/turn.ts'
import { type ContainerUser, containerUser } from './definition.ts'
import type { ServiceOwner } from './store.ts'

const PULL_MS = 900_000

/** @throws {CommandError} */
export function dockerOf(open: Pick<ServiceOwner, 'hub'> & Pick<OpenHub, 'env'>, signal?: AbortSignal): Docker {
  return orUnavailable(findDocker(open.hub.folder, open.env.all(), signal))
}

/** @throws {CommandError} */
export function orUnavailable<T extends object>(answer: T | DockerProblem): T {
  if ('cause' in answer) throw unavailable(answer.message)
  return answer
}

/** Returns the command's output. @throws {CommandError} */
export async function askDocker(docker: Docker, args: readonly string[]): Promise<string> {
  const result = await runDocker(docker, args)
  if (result.failure !== undefined) throw unavailable(dockerProblem(`docker ${args[0]}`, result).message)
  return result.stdout
}

/**
 * Fails before a project gets a service that this machine cannot run. With `pull`, downloads a missing image.
 * @throws {CommandError}
 */
export async function requireDocker(
  env: NodeJS.ProcessEnv,
  { folder, pull, signal }: Pick<Docker, 'signal'> & { readonly folder: string; readonly pull: boolean },
): Promise<void> {
  const docker = findDocker(folder, env, signal)
  const why = 'cause' in docker ? docker.message : await whyNoService(docker, pull)
  if (why === undefined) return
  throw new CommandError('service-unavailable', `this project's Vault runs in Docker with Airflow, but ${why}`, {
    hint: 'nothing was changed; start Docker, and run the command again',
  })
}

async function whyNoService(docker: Docker, pull: boolean): Promise<string | undefined> {
  const [engine, compose] = await Promise.all([whyNoEngine(docker), runDocker(docker, ['compose', 'version'])])
  if (engine !== undefined) return engine
  if (compose.failure !== undefined) return '`docker compose` is not installed'
  return pull ? whyNoImage(docker) : undefined
}

/** An engine that has the image, and the user that its container needs. */
export type Engine = Docker & ContainerUser

/** Downloads the image if necessary. @throws {CommandError} */
export async function prepareEngine(hub: OpenHub, { observer, signal }: Waiting): Promise<Engine> {
  const docker = dockerOf(hub, signal)
  const why = (await whyNoEngine(docker)) ?? (await whyNoImage(docker, observer))
  if (why !== undefined) throw unavailable(why)
  const info = parseRecord(await askDocker(docker, ['info', '--format', '{{json .}}']))
  const { OperatingSystem: system, SecurityOptions: security } = info ?? {}
  if (typeof system !== 'string') throw unavailable('`docker info` printed an unknown format')
  const user = containerUser(
    { system, security: Array.isArray(security) ? security.map(String) : [] },
    { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, isWsl: /microsoft/i.test(release()) },
  )
  return { ...docker, ...user }
}

async function whyNoEngine(docker: Docker): Promise<string | undefined> {
  const context = await runDocker(docker, ['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}'])
  if (context.failure !== undefined) return dockerProblem('docker context inspect', context).message
  // Another machine's engine has neither this machine's folders nor its loopback address.
  if (!context.stdout.startsWith('unix://')) return "Docker's engine is not on a local socket"
  const listed = await runDocker(docker, ['ps', '--quiet', '--latest'])
  return listed.failure === undefined ? undefined : dockerProblem('docker ps', listed).message
}

async function whyNoImage(docker: Docker, observer = silent): Promise<string | undefined> {
  if ((await runDocker(docker, ['image', 'inspect', OPENBAO_IMAGE])).failure === undefined) return undefined
  const pulled = await withStep(observer, `download ${OPENBAO_IMAGE}`, (onProgress) => {
    onProgress(0, 1)
    return runDocker(docker, ['pull', '--quiet', OPENBAO_IMAGE], PULL_MS)
  })
  if (pulled.failure === undefined) return undefined
  return `cannot download ${OPENBAO_IMAGE}: ${dockerProblem('docker pull', pulled).message}`
}

function unavailable(why: string): CommandError {
  return new CommandError('service-unavailable', `cannot use the OpenBao service: ${why}`, {
    hint: `start Docker, and check that \`docker run --rm ${OPENBAO_IMAGE} version\` works on this machine`,
  })
}
