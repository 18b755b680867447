/** Finds the server that is installed on this host, and connects to it without leaving the host. */
import { isIP } from 'node:net'
import { CommandError } from '../../../base/findings/failure.ts'
import { type ClusterNode, hostOf } from '../../../core/cluster/description.ts'
import { type ClusterFolder, readText, requireClusterFolder } from '../../../core/cluster/folder.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { type Served, servedCertificate } from '../../../core/cluster/served-certificate.ts'
import {
  INSTALLED_SERVER_FILE,
  type InstalledServer,
  readInstalledServer,
} from '../../../core/systemd/installed-server.ts'
import { noToken, type SealStatus, sealStatus, VaultClient, VaultError } from '../../../vault/index.ts'
import { type HostSettings, settingsOf } from './settings.ts'

export interface InstalledNode {
  readonly folder: ClusterFolder
  readonly node: ClusterNode
}

export interface LocalNode extends InstalledNode {
  readonly settings: HostSettings
  readonly unit: string
}

/** @throws {CommandError} */
export function installedNodeOf({ clusterFolder: dir, address }: InstalledServer): InstalledNode {
  const folder = requireClusterFolder({ dir, environment: '' })
  const node = folder.nodes.find((one) => one.address === address)
  if (node !== undefined) return { folder, node }
  throw new CommandError('record-damaged', `the address in ${INSTALLED_SERVER_FILE} is not in ${dir}/cluster.json`)
}

/** @throws {CommandError} */
export function requireLocalNode(): LocalNode {
  const installed = readInstalledServer()
  if (installed === undefined)
    throw new CommandError('host-unfit', 'no server is installed on this host', {
      hint: 'omit --installed, or run this on a host that `plenum server install` set up',
    })
  if (process.getuid?.() !== 0)
    throw new CommandError('host-unfit', 'this command must run as root', { hint: 'run it again with sudo' })
  const paths = hostPathsOf(installed.server)
  const settings = settingsOf(readText(paths.config), paths)
  return { ...installedNodeOf(installed), settings, unit: `${installed.server}.service` }
}

/** The node's name may resolve to another machine, so it is used only to verify the certificate. */
function connectionOf({ folder, node, settings: { listener } }: LocalNode) {
  const name = hostOf(node.address)
  const isNamed = isIP(name) === 0
  // Only the certificates that Plenum issues are known to include 127.0.0.1.
  const nearest = isNamed || folder.tls === 'own' ? '127.0.0.1' : name
  const host = ['', '0.0.0.0', '::'].includes(listener.host) ? nearest : listener.host
  return {
    address: `https://${isIP(host) === 6 ? `[${host}]` : host}:${listener.port}`,
    caCert: readText(folder.caFile),
    tlsServerName: isNamed ? name : undefined,
  }
}

export function servedLocally(local: LocalNode): Promise<Served> {
  const { address, caCert: ca, tlsServerName: servername } = connectionOf(local)
  return servedCertificate(address, { ca, servername })
}

export function openLocalNode(local: LocalNode): VaultClient {
  return new VaultClient({ ...connectionOf(local), tokens: noToken, maxRetries: 0 })
}

/** Returns the node's seal status, or the reason why it could not be read. */
export async function localSealStatus(client: VaultClient, signal?: AbortSignal): Promise<SealStatus | VaultError> {
  try {
    return await sealStatus(client, signal)
  } catch (error) {
    if (error instanceof VaultError) return error
    throw error
  }
}
