/**
 * Chooses the Vault for an adopted Airflow: the hub's existing Vault, the embedded server, or a new compose service.
 */
import { createHash } from 'node:crypto'
import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { inEnvironment } from './model/step.ts'
import { shellQuote } from '../../airflow/index.ts'
import { environmentYaml } from '../../core/cluster/deployment.ts'
import { setValue, writtenAt } from '../../hub/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { AirflowEndpoint } from '../../core/credentials/airflow-files.ts'
import { planComposeService, writeClusterFiles } from '../cluster/index.ts'
import { readText } from '../../core/cluster/folder.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import { usageError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { addressAt, portFor } from '../../core/runtime/ports.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import type { Project } from './project.ts'
import { WHEN_UNSET } from './safe-edits.ts'
import { isInside } from '../../base/system/programs.ts'

export interface VaultChoiceOptions {
  /** Default: `service` if the compose file has a Vault dev server. */
  readonly vault?: 'service' | 'embedded' | undefined
  /** The `HOST:PORT` on which the chosen Vault listens on this machine. */
  readonly listen?: string | undefined
}

export interface VaultChoice {
  /** The hub, opened in the environment that Airflow uses. */
  readonly hub: OpenHub
  readonly endpoint: AirflowEndpoint
  /** The Vault compose service, if one is used. `path` is the folder that contains its keys. */
  readonly service?: { readonly path: string; readonly services: Record<string, Json>; readonly volumes: string[] }
  /** Adds the required settings to the text of plenum.yaml. */
  declare(text: string): string
  /**
   * Writes the key files of the Vault compose service. They are written separately from the edits to the project's
   * files.
   */
  write(): void
  /** The commands that start and populate the Vault. */
  readonly next: readonly string[]
}

/** The name of the plenum.yaml environment for the compose service. */
const SERVICE = 'compose'
const COMPOSE_CA_FILE = '.plenum/compose-ca.pem'
export const KEYS = 'PLENUM_VAULT_FOLDER'

/** Chooses the Vault for Airflow. `compose` is the `docker compose` prefix for the suggested commands. */
export async function chooseVault(
  project: Project,
  hub: OpenHub,
  {
    vault,
    listen,
    hasDevServer,
    compose,
  }: VaultChoiceOptions & { readonly hasDevServer: boolean; readonly compose: string },
): Promise<VaultChoice> {
  const { target, environment } = hub
  const { deployment, draft, hasContainers } = project
  const up = inEnvironment('plenum up', hub)
  const canBeService = deployment.kind === 'compose' || vault !== 'service'
  if ((vault ?? listen) !== undefined && (target.kind === 'remote' || !hasContainers || !canBeService))
    throw usageError(
      '--vault and --listen require a Docker Compose or Astro project, and cannot be used with a remote Vault; --vault service requires Docker Compose',
      'omit these options',
    )
  const declare = (old: string): string => {
    const text =
      hasContainers && target.containers !== true ? withEnvironment(old, [environment, 'containers'], true) : old
    return listen === undefined || (target.kind === 'embedded' && target.listen === listen)
      ? text
      : withEnvironment(text, [environment, 'listen'], listen)
  }
  const plain = { hub, declare, write: () => undefined }
  if (target.kind === 'remote') return { ...plain, endpoint: await locateVault(hub), next: [up] }
  const wantsService =
    deployment.kind === 'compose' &&
    (deployment.files.some((file) => draft.read(file).includes(`/credentials/${SERVICE}/`)) ||
      (target.listen === undefined && target.containers !== true && hasDevServer))
  if (vault === undefined ? wantsService : vault === 'service') return planVaultService(project, hub, listen, compose)
  return {
    ...plain,
    endpoint: { address: addressAt(await portFor(hub)), namespace: undefined, caCertFile: undefined, connection: {} },
    next: [...(existsSync(hub.run.serverFile) ? [up.replace('up', 'down')] : []), `${up} --detach`],
  }
}

/**
 * Plans the Vault compose service. Its keys are stored in the user's configuration folder, because project folders get
 * mounted into containers and copied into images.
 */
async function planVaultService(
  project: Project,
  hub: OpenHub,
  listen: string | undefined,
  compose: string,
): Promise<VaultChoice> {
  const known = project.draft.variable(KEYS)
  const name = `${hub.hub.name}-${createHash('sha256').update(project.folder).digest('hex').slice(0, 8)}`
  const clusters = join(hub.config.path, 'clusters')
  const dir = known !== '' && isInside(clusters, known) ? known : join(clusters, name)
  const declared = hub.hub.environments.get(SERVICE)
  const node = [declared?.kind === 'remote' ? declared.address : (listen ?? '127.0.0.1:8220')]
  const planned = await planComposeService({ environment: SERVICE, dir, node }, dir)
  const lines = environmentYaml({ ...planned.cluster, caFile: COMPOSE_CA_FILE }, SERVICE)
  const services = JSON.stringify(planned.services).replace('".//', () => `"\${${KEYS}:?${WHEN_UNSET}}/`)
  const port = new URL(planned.cluster.nodes[0]?.address ?? '').port
  return {
    hub: { ...hub, environment: SERVICE },
    endpoint: {
      address: `https://openbao:${port}`,
      namespace: undefined,
      caCertFile: project.at(COMPOSE_CA_FILE),
      connection: {},
    },
    service: {
      path: dir,
      services: JSON.parse(services) as Record<string, Json>,
      volumes: Object.keys(planned.volumes),
    },
    declare(old) {
      const text =
        declared === undefined ? withEnvironment(old, [SERVICE], writtenAt(lines, ['environments', SERVICE])) : old
      return declared?.containers === true ? text : withEnvironment(text, [SERVICE, 'containers'], true)
    },
    write() {
      // Do not overwrite the files of a service that is already in use, because its owner may have edited them.
      if (!existsSync(join(dir, 'cluster.json')) || declared === undefined) writeClusterFiles(planned)
      writePrivateFile(project.at(COMPOSE_CA_FILE), readText(join(dir, planned.cluster.caFile)))
      chmodSync(project.at(COMPOSE_CA_FILE), 0o644)
    },
    next: [
      `${compose} up -d --wait openbao`,
      `plenum login --admin -e ${SERVICE} --password-file ${shellQuote(join(dir, 'openbao/admin.password'))}`,
      `plenum promote --from ${hub.environment} --to ${SERVICE} --yes`,
      `plenum up -e ${SERVICE} --yes`,
    ],
  }
}

/**
 * Sets a value under `environments` in plenum.yaml. If that key is missing, first declares the implicit `dev`
 * environment so that it is not lost.
 */
export function withEnvironment(text: string, keys: readonly string[], value: Json | undefined): string {
  const hasSome = writtenAt(text, ['environments']) !== undefined
  return setValue(
    hasSome ? text : setValue(text, ['environments', 'dev'], { vault: 'embedded' }),
    ['environments', ...keys],
    value,
  )
}
