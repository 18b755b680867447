/**
 * Chooses the Vault for an adopted Airflow. A new project in containers gets the Vault service if it can run here.
 *
 * Invariant: a project that has a plenum.yaml keeps its Vault, unless the user passes `--vault service`.
 */
import { OLD_ENVIRONMENT, withService } from '../model/environments.ts'
import { type Item } from '../model/step.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { whyNoService } from '../../../core/runtime/service/docker.ts'
import { hasOldEnvironment } from '../upgrade/old-environment.ts'
import type { Project } from '../project/project.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface VaultChoiceOptions {
  /** Default: `service` for a new compose or Astro project, if Docker can run it. */
  readonly vault?: 'service' | 'embedded' | undefined
  /** The `HOST:PORT` on which the chosen Vault listens on this machine. */
  readonly listen?: string | undefined
}

export interface VaultChoice {
  /** Switches plenum.yaml to the service. Undefined if the file keeps its Vault. */
  readonly amend?: (text: string) => string
  /** Where the values are today, if this run moves the project to the service. */
  readonly movesFrom?: 'embedded' | 'compose'
  /** The service's port on this machine, if the user chose one. */
  readonly port?: number | undefined
  /** Says why the project does not use the service. */
  readonly note?: Item
}

interface Options extends VaultChoiceOptions {
  readonly environment: string
  readonly dryRun?: boolean | undefined
  readonly signal: AbortSignal
  /** Whether this run edits Airflow's settings. */
  readonly wires: boolean
}

const MOVE = 'adopt --vault service'

/** `current` is undefined if the project has no plenum.yaml. @throws {CommandError} */
export async function chooseVault(
  project: Project,
  current: OpenHub | undefined,
  options: Options,
): Promise<VaultChoice> {
  const { vault, listen, environment, wires, signal } = options
  const { host = '127.0.0.1', port } = listen === undefined ? {} : parseListen(listen)
  const kind = current?.target.kind
  if (kind === 'remote' || !project.hasContainers) {
    if ((vault ?? listen) === undefined) return {}
    throw usageError(
      '--vault and --listen require a Docker Compose or Astro project, and cannot be used with a remote Vault',
      environment === OLD_ENVIRONMENT ? `omit -e ${environment}` : 'omit these options',
    )
  }
  if (vault === 'embedded' && kind === 'service')
    throw usageError(
      `${HUB_FILE} already uses the Vault service, and its values cannot be moved to the embedded server`,
      `run ${plenum('adopt --undo')} first`,
    )
  const isRequired = vault === 'service' || kind === 'service'
  if (vault === 'embedded' || (!isRequired && !wires)) return {}
  if (!isRequired && current !== undefined) {
    const text = `To have one Vault that starts with Airflow's containers, run ${plenum(MOVE, current.environment)}`
    return { note: ['notes', 'wiring', text] }
  }
  if (host !== '127.0.0.1') {
    const why = 'the Vault service listens only on 127.0.0.1'
    if (isRequired) throw usageError(`invalid --listen: ${why}`, 'use --listen 127.0.0.1:PORT')
    return embeddedBecause(why)
  }
  if (kind === 'service') return { port }
  if (current !== undefined && !wires)
    throw usageError("moving to the Vault service changes Airflow's settings", 'omit --skip wiring')
  const why = await whyNoService(project.env.all(), { folder: project.folder, pull: options.dryRun !== true, signal })
  if (why !== undefined && isRequired) throw serviceRefused(why)
  if (why !== undefined) return embeddedBecause(why)
  const isOld = current !== undefined && hasOldEnvironment(project, current)
  const amend = (text: string): string => withService(text, environment, isOld ? OLD_ENVIRONMENT : environment)
  return { port, amend, ...(current && { movesFrom: isOld ? 'compose' : 'embedded' }) }
}

export function embeddedBecause(why: string): VaultChoice {
  const text = `Airflow uses the embedded server, which you must start after each reboot: ${why}. To switch to the Vault service later, run ${plenum(MOVE)}`
  return { note: ['notes', 'wiring', text] }
}

export function serviceRefused(why: string): CommandError {
  return new CommandError('service-unavailable', `cannot use the Vault service: ${why}`, {
    hint: 'nothing was changed; fix this and run the command again, or omit --vault service',
  })
}

function parseListen(text: string): { host: string; port: number } {
  const [, host = '', port] = /^(localhost|(?:\d{1,3}\.){3}\d{1,3}):([1-9]\d*)$/.exec(text) ?? []
  if (port === undefined || Number(port) > 65_535 || host.split('.').some((part) => Number(part) > 255))
    throw usageError(`invalid --listen ${JSON.stringify(text)}`, 'use an IPv4 address and a port: 127.0.0.1:8220')
  return { host: host === 'localhost' ? '127.0.0.1' : host, port: Number(port) }
}
