/**
 * Opens the OpenBao service that earlier releases added as the `compose` environment. Its keys are in the user's
 * configuration folder, and its data is in a named volume. The compose file may no longer define it.
 */
import { basename, dirname, join } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { isInside } from '../../../base/system/programs.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { readDescription, readText } from '../../../core/cluster/folder.ts'
import { type Endpoint, endpointAt, openClient } from '../../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { composeProjects } from '../../../core/runtime/service/compose.ts'
import { composeContainers } from '../../../core/runtime/service/containers.ts'
import { askDocker, dockerOf } from '../../../core/runtime/service/docker.ts'
import { hasOldKeys, oldKeysFolder } from '../../../core/runtime/service/earlier-store.ts'
import { OPENBAO_IMAGE } from '../../../vault/server-hcl.ts'
import { health, loginUser, noToken, staticToken, type VaultClient, VaultError } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'
import type { Project } from '../../adopt/index.ts'

/** A temporary container ends after this long, even if the command is killed. */
const LIFETIME_S = 600
const START_MS = 90_000

/** The `.env` variable with the folder of the service's keys. */
export const KEYS_VARIABLE = 'PLENUM_VAULT_FOLDER'

/** Returns the folder with the service's keys. `recorded` is the value of `KEYS_VARIABLE`. */
export function findOldKeys(hub: OpenHub, recorded: string): string | undefined {
  const usual = oldKeysFolder(hub)
  const folder = recorded !== '' && isInside(dirname(usual), recorded) ? recorded : usual
  return hasOldKeys(folder) ? folder : undefined
}

export interface OldService {
  readonly keys: string
  readonly volume: string
  /** The port inside the container. */
  readonly port: string
}

/** Returns undefined if the volume is gone. @throws {CommandError} */
export async function findOldService(hub: OpenHub, project: Project, keys: string): Promise<OldService | undefined> {
  const labels = [`project=${await composeProjectName(hub, project)}`, 'volume=openbao-data']
  const filters = labels.map((label) => `--filter=label=com.docker.compose.${label}`)
  const volume = await docker(hub, ['volume', 'ls', '--quiet', ...filters])
  const { port } = new URL(readDescription(keys)?.nodes[0]?.address ?? '')
  return volume === '' ? undefined : { keys, volume, port }
}

/** Compose cannot be asked, because the files do not load before the new service is set up. */
async function composeProjectName(hub: OpenHub, project: Project): Promise<string> {
  const { draft, deployment } = project
  const [known] = composeProjects(hub, await composeContainers(dockerOf(hub)), project.composeFiles())
  const written = deployment.files.flatMap((file) => /^name: *["']?([\w-]+)/m.exec(draft.read(file))?.[1] ?? []).at(-1)
  const name = known?.name || draft.variable('COMPOSE_PROJECT_NAME') || written || basename(project.at(deployment.home))
  return name.toLowerCase().replaceAll(/^[^a-z\d]+|[^\w-]/g, '')
}

/** Runs `work` as the service's administrator. A stopped service is started in a temporary container. */
export async function withOldService<T>(
  hub: OpenHub,
  service: OldService,
  work: (client: VaultClient) => Promise<T>,
): Promise<T> {
  const { keys, port } = service
  const running = await findContainer(hub, service)
  const id = running ?? (await startContainer(hub, service))
  try {
    const published = /:(\d+)$/m.exec(await docker(hub, ['port', id, port]))?.[1]
    const tls = { VAULT_CACERT: join(keys, 'ca.pem'), VAULT_TLS_SERVER_NAME: 'openbao' }
    const endpoint = await endpointAt(`https://127.0.0.1:${published}`, 'the old compose environment', tls)
    if (!(await waitUntil({ waitMs: START_MS, intervalMs: 250 }, () => isActive(endpoint))))
      throw new CommandError(
        'move-unfinished',
        `the Vault of the old compose environment did not unseal with the keys in ${keys}`,
      )
    const password = sensitive(readText(join(keys, 'openbao/admin.password')).trim())
    const { token } = await withClient(openClient(endpoint, noToken), (client) =>
      loginUser(client, { mount: 'userpass', name: 'admin' }, password),
    )
    return await withClient(openClient(endpoint, staticToken(token)), work)
  } finally {
    if (running === undefined) await stopOldService(hub, service)
  }
}

/** Keeps the container and its volumes. */
export async function stopOldService(hub: OpenHub, service: OldService): Promise<void> {
  const id = await findContainer(hub, service)
  if (id !== undefined) await docker(hub, ['stop', id])
}

async function findContainer(hub: OpenHub, { volume }: OldService): Promise<string | undefined> {
  // Compose can pass the volume on to the new service's container, which has another command.
  const listed = await docker(hub, ['ps', '--no-trunc', `--filter=volume=${volume}`, '--format={{.ID}} {{.Command}}'])
  return /^(\w+) "(?:timeout \d+ )?bao server -config=server\.hcl"$/m.exec(listed)?.[1]
}

function startContainer(hub: OpenHub, { keys, volume, port }: OldService): Promise<string> {
  return docker(hub, [
    'run',
    '--detach',
    '--rm',
    '--init',
    '--user=openbao',
    '--cap-drop=ALL',
    '--workdir=/openbao/config',
    `--publish=127.0.0.1::${port}`,
    `--volume=${join(keys, 'openbao')}:/openbao/config:ro`,
    `--volume=${volume}:/openbao/file`,
    '--entrypoint=timeout',
    OPENBAO_IMAGE,
    String(LIFETIME_S),
    'bao',
    'server',
    '-config=server.hcl',
  ])
}

async function isActive(endpoint: Endpoint): Promise<boolean> {
  const once = { ...endpoint, connection: { ...endpoint.connection, maxRetries: 0 } }
  try {
    const { sealed, standby } = await withClient(openClient(once, noToken), health)
    return !sealed && !standby
  } catch (error) {
    if (error instanceof VaultError) return false
    throw error
  }
}

async function docker(hub: OpenHub, args: readonly string[]): Promise<string> {
  return (await askDocker(dockerOf(hub), args)).trim()
}
