/** Reads an environment's certificates: those listed in plenum.yaml, and those of the cluster's nodes. */
import { join } from 'node:path'
import { isSelfRenewed, type Validity, validityOf } from '../cluster/certificate-lifetime.ts'
import { type ClusterNode, isOnLoopback } from '../cluster/description.ts'
import { type ClusterFolder, describesCluster, readClusterFolder, readIfExists } from '../cluster/folder.ts'
import { servedCertificate } from '../cluster/served-certificate.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { proxyOf } from '../../vault/proxy.ts'

export interface CertificateFile extends Validity {
  /** `authority`, `client`, or the name of a node. */
  readonly owner: string
  /** A path, or the address of the node that serves the certificate. */
  readonly file: string
  readonly isOfNode: boolean
}

/**
 * Returns the CA, client and node certificates with their validity periods. A node's copy in the cluster's folder may
 * be stale, so the node is asked in a TLS handshake, unless `isEnough` accepts the copy.
 * @throws {CommandError}
 */
export async function certificateFiles(
  { hub, target, environment, env }: OpenHub,
  isEnough: (copy: Validity) => boolean = () => false,
): Promise<CertificateFile[]> {
  if (target.kind !== 'remote') return []
  const cluster = readClusterFolder({ hub: hub.file, environment })
  const ofNodes = cluster?.nodes.map(async (node) => {
    const copy = read(node.name, join(cluster.path, node.name, 'node.pem'), true).slice(0, 1)
    const isAsked = describesCluster(cluster, [target.address]) && !copy.some(isEnough)
    return isAsked ? ((await servedBy(cluster, node, env.all())) ?? copy) : copy
  })
  return [
    ...[...new Set([target.caCert, cluster?.caFile])].flatMap((file) =>
      // A bundle may contain an old CA next to its successor, so use the one that expires last.
      read('authority', file)
        .toSorted((a, b) => b.expiresAt - a.expiresAt)
        .slice(0, 1),
    ),
    ...read('client', target.clientCert).slice(0, 1),
    ...(await Promise.all(ofNodes ?? [])).flat(),
  ]
}

/** Returns nothing for a node that is down, and undefined if the copy is the best that is known. */
async function servedBy(
  cluster: ClusterFolder,
  node: ClusterNode,
  env: NodeJS.ProcessEnv,
): Promise<CertificateFile[] | undefined> {
  if (cluster.platform === 'compose') return undefined
  const served = await servedCertificate(node.address, { ca: readIfExists(cluster.caFile) }, proxyOf(env))
  if (served === 'refused') return undefined
  if (served === 'silent') return isOnLoopback(node) ? undefined : []
  if (isOnLoopback(node) && !isSelfRenewed(served.raw)) return undefined
  return [{ owner: node.name, file: node.address, ...validityOf(served.raw), isOfNode: true }]
}

function read(owner: string, file: string | undefined, isOfNode = false): CertificateFile[] {
  if (file === undefined) return []
  const blocks = readIfExists(file)?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  try {
    return blocks.map((block) => ({ owner, file, ...validityOf(block), isOfNode }))
  } catch (cause) {
    const message = `${shown(file)} contains an invalid certificate`
    throw new CommandError('cluster-certificate-unusable', message, { hint: 'replace the file', cause })
  }
}
