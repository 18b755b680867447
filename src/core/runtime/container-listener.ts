/**
 * Lets containers reach the embedded server of an environment: through a second listener beside the one on loopback. It
 * uses TLS, because others on that network could read the traffic.
 *
 * Invariant: its private key, and that of the authority that signed its certificate, are in no file. Both are made anew
 * at each start; the authority's certificate is written beside the credentials of those who read secrets.
 */
import { randomBytes } from 'node:crypto'
import type { VaultTarget } from '../../hub/index.ts'
import type { ServerOptions } from '../../server/index.ts'
import { canListen } from './ports.ts'

/**
 * The name by which containers of Docker and Podman reach the machine that they run on. On Linux only if `extra_hosts`
 * defines it.
 */
export const HOST_OF_CONTAINERS = 'host.docker.internal'

export interface ContainerEndpoint {
  /** `https://host.docker.internal:8200` */
  readonly address: string
  /** The authority's certificate, in PEM. */
  readonly authority: string
}

export interface ContainerListener {
  readonly endpoint: ContainerEndpoint
  readonly listener: NonNullable<ServerOptions['listeners']>[number]
}

/** The address of this machine on Docker's default bridge, on Linux. Docker Desktop forwards to loopback instead. */
const BRIDGE = '172.17.0.1'
/** How far the port for containers is above the server's own. */
const PORT_OFFSET = 10

/**
 * Where the server at `port` listens for containers. Without `listen`, the address is chosen on each machine, so that one
 * plenum.yaml serves Linux, macOS and CI.
 */
export async function containerAddress(target: VaultTarget, port: number): Promise<string | undefined> {
  if (target.kind !== 'embedded') return undefined
  if (target.listen !== undefined || target.containers !== true) return target.listen
  return `${(await canListen(0, BRIDGE)) ? BRIDGE : '127.0.0.1'}:${port + PORT_OFFSET}`
}

/** `listen` is an address and port, such as `172.17.0.1:8200`. */
export async function listenForContainers(listen: string): Promise<ContainerListener> {
  const { hostname: host, port } = new URL(`tcp://${listen}`)
  // Imported here because it takes a quarter of a second, which other servers need not wait for.
  const { issueDevPair } = await import('../../base/system/issue-certificate.ts')
  const { authority, certificate, key } = await issueDevPair({
    names: [HOST_OF_CONTAINERS, host],
    commonName: HOST_OF_CONTAINERS,
    now: Date.now(),
    random: randomBytes,
  })
  return {
    endpoint: { address: `https://${HOST_OF_CONTAINERS}:${port}`, authority },
    listener: {
      kind: 'tcp',
      host,
      port: Number(port),
      tls: { certificate: Buffer.from(certificate), key: Buffer.from(key) },
    },
  }
}
