/** Lists the user, folders, files and unit of an installed maintenance service. */
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { sensitive } from '../../base/sensitive/index.ts'
import { readClusterFolder, readText } from '../../core/cluster/folder.ts'
import { type HostLogin, hostLoginText } from '../../core/hosts/login-file.ts'
import { serviceUnit } from '../../core/schedule/service.ts'
import { variablesFile } from '../../core/schedule/timer.ts'
import { hostUnitName } from '../../core/systemd/unit-name.ts'
import { SYSTEM_PROGRAM } from '../../core/systemd/host.ts'
import { type Installation, type SystemFile, type SystemPath, unitFile } from '../../core/systemd/installation.ts'
import { AUDIT_GROUP, type InstalledServer, UNSEAL_SHARES_FILE } from '../../core/systemd/installed-server.ts'
import { serviceFiles } from './job-inputs.ts'
import type { Delivery } from './model/delivery.ts'

export const SERVICE_USER = 'plenum-maintenance'

export interface ServicePlace {
  readonly name: string
  readonly unit: string
  readonly home: string
  readonly hubFolder: string
}

export function placeOf({ hub, environment }: Pick<HostLogin, 'hub' | 'environment'>): ServicePlace {
  const name = hostUnitName('maintenance', hub, environment)
  return { name, unit: `${name}.service`, home: `/var/lib/${name}`, hubFolder: `/var/lib/${name}/hub` }
}

/** `server` is the node of the hub's Vault on this host, if there is one. */
export function serviceInstallation(
  login: HostLogin,
  delivery: Delivery,
  server: InstalledServer | undefined,
): Installation {
  const { name, unit, home, hubFolder } = placeOf(login)
  const { backupFolder, variables } = delivery
  const at = serviceFiles(hubFolder)
  const own = { owner: SERVICE_USER, group: SERVICE_USER }
  const shares = delivery.shares && sensitive(`${delivery.shares.join('\n')}\n`)
  const { caCert } = login.vault
  const files: SystemFile[] = [
    ...delivery.files.map(({ path, text, isProgram }) => ({
      path: join(hubFolder, path),
      text,
      mode: isProgram ? 0o700 : 0o600,
    })),
    { path: at.login, text: hostLoginText(login), mode: 0o600 },
    ...(caCert === undefined ? [] : [{ path: at.ca, text: caCert, mode: 0o600 }]),
    ...(shares === undefined ? [] : [{ path: at.shares, text: shares, mode: 0o600 }]),
    ...(server === undefined ? [] : sealFiles(server, at.seal)),
  ]
  const forRoot: SystemFile[] = [
    ...(variables === undefined ? [] : [{ path: variablesFile(name), text: sensitive(variables), mode: 0o600 }]),
    ...(shares === undefined || server === undefined ? [] : [{ path: UNSEAL_SHARES_FILE, text: shares, mode: 0o600 }]),
  ]
  const folders = [...new Set(files.flatMap(({ path }) => foldersAbove(path, home)))].sort()
  const unlessThere = (folder: SystemPath): SystemPath[] => (existsSync(folder.path) ? [] : [folder])
  const text = serviceUnit({
    name,
    summary: `Plenum's maintenance service for ${login.hub} (${login.environment})`,
    program: SYSTEM_PROGRAM,
    args: ['monitor', '--jobs', '--trust', `--hub=${delivery.hubFile}`, `--env=${login.environment}`],
    folder: hubFolder,
    user: SERVICE_USER,
    isRoot: false,
    env: { HOME: home, ...(caCert !== undefined && { VAULT_CACERT: at.ca }) },
    // The dash lets the service start, and report the fault, while the folder is not mounted.
    writable: backupFolder === undefined ? [] : [`-${backupFolder}`],
    reads: backupFolder === undefined ? [] : [backupFolder],
    port: delivery.listen.port,
    groups: server === undefined ? [] : [AUDIT_GROUP],
    after: server === undefined ? [] : [`${server.server}.service`],
  })
  return {
    users: [SERVICE_USER],
    folders: [
      ...unlessThere({ path: dirname(variablesFile(name)), mode: 0o755 }),
      ...folders.map((path) => ({ path, mode: 0o700, ...own })),
      ...(backupFolder === undefined ? [] : unlessThere({ path: backupFolder, mode: 0o700, ...own })),
    ],
    files: [...files.map((file) => ({ ...file, ...own })), ...forRoot, unitFile(unit, text)],
    units: [unit],
  }
}

function foldersAbove(path: string, top: string): string[] {
  return path === top ? [] : [dirname(path), ...foldersAbove(dirname(path), top)]
}

/** Copies what a restore test needs of a seal that opens without shares. The CA's key stays with root. */
function sealFiles({ clusterFolder, address }: InstalledServer, folder: string): SystemFile[] {
  const cluster = readClusterFolder({ dir: clusterFolder, environment: '' })
  if (cluster === undefined || cluster.seal.kind === 'shamir') return []
  const { seal, nodes } = cluster
  const copy = (from: string, to: string): SystemFile[] =>
    existsSync(from) ? [{ path: join(folder, to), text: sensitive(readText(from)), mode: 0o600 }] : []
  const keys = seal.kind === 'static' ? [seal.keyFile, seal.previous?.keyFile ?? []].flat() : []
  const node = nodes.find((one) => one.address === address)?.name ?? ''
  return [
    ...[join(clusterFolder, 'cluster.json'), ...keys].flatMap((file) => copy(file, basename(file))),
    // A restore test looks for these in the first node's folder.
    ...['seal.env', 'transit-ca.pem'].flatMap((file) =>
      copy(join(clusterFolder, node, file), join(nodes[0]?.name ?? '', file)),
    ),
  ]
}
