/**
 * Finds the nodes that still serve a certificate of a CA that `cluster config` has replaced.
 *
 * Invariant: the old CA may be a thief's. It is trusted only to read a node's state, without token or client certificate.
 */
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import type { PeerCertificate } from 'node:tls'
import { readIfThere } from '../../../core/cluster/folder.ts'
import { hasSameCa } from '../node-certificates.ts'
import { type FoundCluster, hasBadCertificate, type NodeState, readNodeStates } from './nodes.ts'

/** Like `readNodeStates`, and asks a node whose certificate is refused again, trusting `ca.pem.before`. */
export async function readStatesWithOldCa(cluster: FoundCluster): Promise<NodeState[]> {
  const { described, endpoint, signal } = cluster
  const states = await readNodeStates(cluster)
  const caCert = described && readIfThere(`${described.caFile}.before`)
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

/** For a client that trusts both CAs, and so refuses neither: compares with the certificate in the node's folder. */
export function isOfOldCa({ described }: FoundCluster, address: string, served: PeerCertificate): boolean {
  const node = described?.nodes.find((one) => one.address === address)
  if (described?.tls !== 'own' || node === undefined) return false
  const certificate = readIfThere(join(described.path, node.name, 'node.pem')) ?? ''
  return !hasSameCa(new X509Certificate(served.raw), { certificate, ca: readIfThere(described.caFile) ?? '' })
}
