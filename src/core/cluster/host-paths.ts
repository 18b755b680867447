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

/** Plenum's own files on a server's host. */
export const HOST_FOLDER = '/etc/plenum'

/** A copy of the CA's certificate that every user can read. */
export const HOST_CA_FILE = '/etc/plenum/ca.pem'

/** The host's copy of the cluster's folder. It has no current certificate: only the server's own file is renewed. */
export const HOST_CLUSTER_FOLDER = '/etc/plenum/cluster'

export function hostPathsOf(server: ClusterDescription['server']): HostPaths {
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
