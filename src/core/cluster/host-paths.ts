/** Where an installed server keeps its files. */
import type { ClusterDescription } from './description.ts'

export interface HostPaths {
  /** The server's working directory, with its configuration and keys. */
  readonly home: string
  readonly config: string
  readonly ca: string
  readonly certificate: string
  readonly key: string
  readonly data: string
  readonly logs: string
}

export const SINGLE_SERVER: HostPaths = {
  home: '/etc/plenum',
  config: '/etc/plenum/server.hcl',
  ca: '/etc/plenum/ca.pem',
  certificate: '/etc/plenum/server.pem',
  key: '/etc/plenum/server.key',
  data: '/var/lib/plenum',
  logs: '/var/log/plenum',
}

/** The host's copy of the cluster's folder. It has no current certificate: only the server's own file is renewed. */
export const HOST_CLUSTER_FOLDER = '/etc/plenum/cluster'

export function hostPathsOf(server: ClusterDescription['server']): HostPaths {
  if (server === 'plenum') return SINGLE_SERVER
  const home = `/opt/${server}`
  return {
    home,
    config: `${home}/server.hcl`,
    ca: `${home}/ca.pem`,
    certificate: `${home}/node.pem`,
    key: `${home}/node.key`,
    data: `${home}/data`,
    logs: `${home}/logs`,
  }
}
