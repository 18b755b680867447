/** Lists the accounts, folders and files of an installed server, with their owners and modes. Pure. */
import { dirname, join } from 'node:path'
import { sensitive } from '../../../base/sensitive/index.ts'
import { HOST_CLUSTER_FOLDER, HOST_CA_FILE, HOST_FOLDER, hostPathsOf } from '../../../core/cluster/host-paths.ts'
import type { Installation, SystemFile, SystemPath } from '../../../core/systemd/installation.ts'
import { AUDIT_GROUP, INSTALLED_SERVER_FILE, type InstalledServer } from '../../../core/systemd/installed-server.ts'
import type { NodeTls } from '../node-certificates.ts'
import { type Bundle, fileNamesOf, placeOf, sealFileNamesOf } from './bundle.ts'
import { AUDIT_WATCH, CERTIFICATE_TIMER, unitFiles } from './units.ts'

/** The files that the server reads. */
export interface ServerFiles {
  readonly config: string
  readonly tls: NodeTls
}

const json = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`

export function layoutOf(bundle: Bundle, own: ServerFiles): Installation {
  const { cluster, node, file } = bundle
  const { server } = cluster
  const { home, data, logs } = hostPathsOf(server)
  const copies = rootCopies(bundle)
  const record: InstalledServer = {
    version: 1,
    server,
    address: node.address,
    clusterFolder: HOST_CLUSTER_FOLDER,
    auditFolder: logs,
  }
  const folders: SystemPath[] = [
    { path: HOST_FOLDER, mode: 0o755 },
    { path: HOST_CLUSTER_FOLDER, mode: 0o700 },
    ...[...new Set(copies.map(({ path }) => dirname(path)))].flatMap((path) =>
      path === HOST_CLUSTER_FOLDER ? [] : { path, mode: 0o700 },
    ),
    { path: `/etc/systemd/system/${server}.service.d`, mode: 0o755 },
    // Others may pass through, so that the audit group reaches the logs.
    { path: home, mode: 0o751, group: server },
    { path: data, mode: 0o700, owner: server, group: server },
    // With the setgid bit, every new log belongs to the audit group.
    { path: logs, mode: 0o2750, owner: server, group: AUDIT_GROUP },
  ]
  return {
    users: [server],
    groups: [AUDIT_GROUP],
    folders,
    files: [
      ...serverFiles(bundle, own),
      { path: HOST_CA_FILE, mode: 0o644, text: file('ca.pem') },
      ...copies,
      { path: join(HOST_CLUSTER_FOLDER, 'cluster.json'), mode: 0o600, text: json(cluster) },
      ...unitFiles(bundle),
      { path: INSTALLED_SERVER_FILE, mode: 0o644, text: json(record) },
    ],
    units: [`${server}.service`, CERTIFICATE_TIMER, AUDIT_WATCH],
  }
}

function serverFiles({ cluster, file }: Bundle, { config, tls }: ServerFiles): SystemFile[] {
  const { server } = cluster
  const paths = hostPathsOf(server)
  const forServer = { mode: 0o640, group: server }
  return [
    { path: paths.config, ...forServer, text: config },
    { path: paths.certificate, ...forServer, text: tls.certificate },
    { path: paths.key, ...forServer, text: sensitive(tls.key) },
    { path: paths.ca, ...forServer, text: tls.ca },
    ...sealFileNamesOf(cluster).map((name) => ({
      path: join(paths.home, name),
      ...forServer,
      text: sensitive(file(name)),
    })),
  ]
}

/** Returns the host's copy of the cluster's folder, from which renewals, restore tests and upgrades read. */
function rootCopies({ cluster, node, file }: Bundle): SystemFile[] {
  const [first = node] = cluster.nodes
  const places = new Map([
    ...fileNamesOf(cluster).map((name) => [placeOf(cluster, node, name), name] as const),
    // A restore test looks for the transit seal's files in the first node's folder.
    ...sealFileNamesOf(cluster).map((name) => [placeOf(cluster, first, name), name] as const),
  ])
  return [...places].map(([place, name]) => ({
    path: join(HOST_CLUSTER_FOLDER, place),
    mode: 0o600,
    text: sensitive(file(name)),
  }))
}
