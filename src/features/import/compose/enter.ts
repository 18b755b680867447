/** Gives `docker exec` a container of an Airflow service, even if the service is not running. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { openPipe } from '../../../base/system/pipe.ts'
import { componentOfCommand, componentOfName } from '../../../core/workloads/components.ts'
import { containerWorkload } from '../../../core/workloads/compose.ts'
import type { Component, Workload } from '../../../core/workloads/workload.ts'
import type { Container as Service } from '../../../sources/read/index.ts'
import { composeArgs, containersError, type Stack } from './stack.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { shown } from '../../../core/runtime/open-hub.ts'

export interface Entered {
  readonly id: string
  readonly workload: Workload
  /** Removes the container if it is temporary. */
  leave(): Promise<void>
}

const READY = 'plenum-ready'

/**
 * Replaces the entry point, which may migrate the database or start Airflow. Like the official one, it gives an
 * arbitrary user ID a name and a home. Secrets pass only through `docker exec`, whose output Docker does not log.
 */
const IDLE = `whoami || echo "default:x:$(id -u):0::\${AIRFLOW_USER_HOME_DIR:-$HOME}:/sbin/nologin" >>/etc/passwd
echo ${READY}; exec cat`

export function componentOf({ name, command, runsDags }: Service): Component | undefined {
  return componentOfCommand(`airflow ${command}`) ?? componentOfName(name) ?? (runsDags ? 'all' : undefined)
}

/** Returns the scheduler if possible, because a worker may have no access to the database. */
function serviceWithDatabase({ services }: Stack): Service {
  const airflow = services.filter(({ runsDags }) => runsDags)
  const service = airflow.find((one) => componentOf(one) === 'scheduler') ?? airflow[0]
  if (service === undefined) throw containersError('the compose project has no Airflow service')
  return service
}

export async function enterAirflow(
  stack: Stack,
  { isFresh = false }: { readonly isFresh?: boolean } = {},
): Promise<Entered> {
  const service = serviceWithDatabase(stack)
  return (isFresh ? undefined : enterRunning(stack, service)) ?? enterTemporary(stack, service)
}

export function enterRunning(stack: Stack, service: Service): Entered | undefined {
  const running = stack.containers.find((one) => one.service === service.name && one.status === 'running')
  if (running === undefined) return undefined
  const { id, entrypoint, command } = running
  return { id, workload: workloadIn(stack, service, id, `${entrypoint} ${command}`), leave: async () => undefined }
}

/** Starts an idle container with the service's current settings. It ends with this process at the latest. */
export async function enterTemporary(stack: Stack, service: Service, flags: readonly string[] = []): Promise<Entered> {
  const id = `plenum-${randomBytes(8).toString('hex')}`
  const args = ['run', '--rm', '--no-deps', '-T', ...flags, `--name=${id}`, '--entrypoint=sh', '--', service.name]
  const pipe = openPipe(stack.program, composeArgs(stack, ...args, '-c', IDLE), stack)
  const ended = new Promise<false>((resolve) => pipe.on('error', () => resolve(false)).on('end', () => resolve(false)))
  let output = ''
  pipe.on('data', (chunk: Buffer) => {
    output = output.slice(-READY.length) + chunk.toString()
    if (output.includes(READY)) pipe.emit('ready')
  })
  try {
    if (!(await Promise.race([ended, once(pipe, 'ready', { signal: stack.signal })])))
      throw containersError(
        `cannot start a container of the service ${service.name}`,
        `run \`docker compose${filesOf(stack)} run --rm --no-deps --build --entrypoint true ${service.name}\` to see why. If you start Compose with --env-file, set COMPOSE_ENV_FILES`,
      )
  } catch (error) {
    pipe.destroy()
    stack.signal.throwIfAborted()
    throw error
  }
  return {
    id,
    workload: workloadIn(stack, service, id),
    async leave() {
      pipe.end()
      await ended
    },
  }
}

function filesOf({ files, directory }: Stack): string {
  return directory === undefined ? files.map((file) => ` -f ${shellQuote(shown(file))}`).join('') : ''
}

function workloadIn(stack: Stack, service: Service, id: string, start?: string): Workload {
  return containerWorkload(
    stack,
    { name: `container ${service.name}`, component: componentOf(service) ?? 'all', project: undefined },
    { id, start, hint: `check that \`docker compose run --rm ${service.name} airflow db check\` works` },
  )
}
