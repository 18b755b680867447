/** Describes how Airflow reaches the chosen Vault, and how the user starts that Vault. */
import { existsSync } from 'node:fs'
import { OLD_ENVIRONMENT, withEnvironment } from '../model/environments.ts'
import type { AirflowEndpoint } from '../../../core/credentials/airflow-files.ts'
import { locateVault } from '../../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { addressAt, portFor } from '../../../core/runtime/embedded/ports.ts'
import { SERVICE_ADDRESS } from '../../../core/runtime/service/names.ts'
import type { VaultChoiceOptions } from '../survey/choose-vault.ts'
import { findOldEnvironment } from '../upgrade/old-environment.ts'
import type { Project } from '../project/project.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface VaultRoute {
  /** The hub, opened in the environment that Airflow uses. */
  readonly hub: OpenHub
  readonly endpoint: AirflowEndpoint
  /** The key folder of the old `compose` environment, if Airflow uses that. */
  readonly keys?: string
  /** Adds the required settings to the text of plenum.yaml. */
  declare(text: string): string
  /** Writes the files in `keys`. */
  write(): void
  /** The commands to run before Airflow starts. */
  readonly next: readonly string[]
}

/** `compose` is the `docker compose` prefix for the suggested commands. */
export async function routeToVault(
  project: Project,
  hub: OpenHub,
  { vault, listen }: VaultChoiceOptions,
  compose: string,
): Promise<VaultRoute> {
  const { target, environment } = hub
  const withContainers = (text: string, name = environment): string =>
    project.hasContainers && hub.hub.environments.get(name)?.containers !== true
      ? withEnvironment(text, [name, 'containers'], true)
      : text
  const plain = { hub, declare: withContainers, write: () => undefined }
  const up = commandLine('up', hub.environment)
  if (target.kind === 'remote') return { ...plain, endpoint: await locateVault(hub), next: [up] }
  if (target.kind === 'service') return { ...plain, endpoint: endpointAt(SERVICE_ADDRESS), next: [] }
  const old = vault === undefined ? await findOldEnvironment(project, hub, compose) : undefined
  if (old !== undefined)
    return {
      ...old,
      endpoint: endpointAt(old.address, old.caCertFile),
      declare: (text) => withContainers(text, OLD_ENVIRONMENT),
    }
  return {
    ...plain,
    endpoint: endpointAt(addressAt(await portFor(hub))),
    declare: (text) =>
      listen === undefined || target.listen === listen
        ? withContainers(text)
        : withEnvironment(withContainers(text), [environment, 'listen'], listen),
    next: [...(existsSync(hub.run.serverFile) ? [up.replace('up', 'down')] : []), `${up} --detach`],
  }
}

function endpointAt(address: string, caCertFile?: string): AirflowEndpoint {
  return { address, caCertFile, namespace: undefined, connection: {} }
}
