/**
 * Finds the nodes that still serve a certificate from the old CA after `cluster config` has replaced that CA.
 *
 * Invariant: the old CA may be compromised, so Plenum trusts it only for reading a node's state. These requests include
 * no token or client certificate.
 */
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import type { PeerCertificate } from 'node:tls'
import { readIfExists } from '../../../core/cluster/folder.ts'
import { hasSameCa } from '../node-certificates.ts'
import { type FoundCluster, hasBadCertificate, type NodeState, readNodeStates } from '../../../core/cluster/nodes.ts'

/**
 * Like `readNodeStates`, but if a node's certificate is rejected, retries that node with `ca.pem.before` as the trusted
 * CA.
 */
export async function readStatesWithOldCa(cluster: FoundCluster): Promise<NodeState[]> {
  const { described, endpoint, signal } = cluster
  const states = await readNodeStates(cluster)
  const caCert = described && readIfExists(`${described.caFile}.before`)
  if (caCert === undefined) return states
  const connection = { ...endpoint.connection, caCert, clientCert: undefined, clientKey: undefined }
  return Promise.all(
    states.map(async (node) => {
      if (!hasBadCertificate(node)) return node
      const [again] = await readNodeStates({ endpoint: { ...endpoint, connection }, addresses: [node.address], signal })
      return again === undefined || again.state === 'unreachable' ? node : { ...again, hasOldCa: true }
    }),
  )
}

/**
 * Checks whether a node still serves a certificate from the old CA. A successful TLS connection does not tell, because
 * the client may trust both CAs. So compare the served certificate with the new one in the node's folder.
 */
export function isOfOldCa({ described }: FoundCluster, address: string, served: PeerCertificate): boolean {
  const node = described?.nodes.find((one) => one.address === address)
  if (described?.tls !== 'own' || node === undefined) return false
  const certificate = readIfExists(join(described.path, node.name, 'node.pem')) ?? ''
  return !hasSameCa(new X509Certificate(served.raw), { certificate, ca: readIfExists(described.caFile) ?? '' })
}
