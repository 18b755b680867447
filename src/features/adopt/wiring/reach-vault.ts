/** Describes how Airflow reaches its Vault, and how the user starts that Vault. */
import { existsSync } from 'node:fs'
import { withEnvironment } from '../model/environments.ts'
import type { AirflowEndpoint } from '../../../core/credentials/airflow-files.ts'
import { locateVault } from '../../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { addressAt, portFor } from '../../../core/runtime/embedded/ports.ts'
import { SERVICE_ADDRESS } from '../../../core/runtime/service/names.ts'
import type { Project } from '../project/project.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface VaultRoute {
  /** The hub with the settings that `declare` adds. */
  readonly hub: OpenHub
  readonly endpoint: AirflowEndpoint
  /** Adds the required settings to the text of plenum.yaml. */
  declare(text: string): string
  /** The commands to run before Airflow starts. */
  readonly next: readonly string[]
}

export async function routeToVault({ hasContainers }: Project, hub: OpenHub): Promise<VaultRoute> {
  const { target, environment } = hub
  const declare = (text: string): string =>
    hasContainers && target.containers !== true ? withEnvironment(text, [environment, 'containers'], true) : text
  const up = commandLine('up', environment)
  if (target.kind === 'remote') return { hub, declare, endpoint: await locateVault(hub), next: [up] }
  if (target.kind === 'service') return { hub, declare, endpoint: endpointAt(SERVICE_ADDRESS), next: [] }
  const next = [...(existsSync(hub.run.serverFile) ? [commandLine('down', environment)] : []), `${up} --detach`]
  return { hub, declare, endpoint: endpointAt(addressAt(await portFor(hub))), next }
}

function endpointAt(address: string): AirflowEndpoint {
  return { address, caCertFile: undefined, namespace: undefined, connection: {} }
}
