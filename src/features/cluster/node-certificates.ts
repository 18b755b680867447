/** The certificates of nodes: issues them with the folder's own authority, and says why clients would refuse one. */
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { type ClusterDescription, type ClusterNode, namesOf } from '../../core/cluster/description.ts'
import type { Authority } from '../../base/system/issue-certificate.ts'

export async function issueForNode(
  cluster: ClusterDescription,
  node: ClusterNode,
  authority: Authority,
  key: string,
): Promise<string> {
  const { issueCertificate } = await import('../../base/system/issue-certificate.ts')
  // With 127.0.0.1, the `bao` command works on the node's own machine without an address.
  const names = [...new Set([...namesOf(cluster, node), '127.0.0.1'])]
  const order = { names, commonName: node.name, key, days: 365, now: Date.now(), random: randomBytes }
  return issueCertificate(authority, order)
}

/** All PEM. Intermediate authorities may follow the certificate. */
export interface NodeTls {
  readonly certificate: string
  readonly key: string
  readonly ca: string
}

/** Completes "the certificate …", or is undefined if clients accept it under all of `names`. */
export function certificateFault({ certificate, key, ca }: NodeTls, names: readonly string[]): string | undefined {
  try {
    const own = new X509Certificate(certificate)
    if (Date.parse(own.validTo) < Date.now()) return `ended on ${own.validTo}`
    if (Date.parse(own.validFrom) > Date.now()) return `begins only on ${own.validFrom}`
    const lacking = names.find(
      (name) => (isIP(name) === 0 ? own.checkHost(name, { subject: 'never' }) : own.checkIP(name)) === undefined,
    )
    if (lacking !== undefined) return `does not name ${lacking}`
    if (!own.checkPrivateKey(createPrivateKey(key))) return 'does not belong to its key'
    return leadsTo(allIn(certificate), allIn(ca)) ? undefined : 'is not signed by a valid authority of ca.pem'
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error
    return `or its key is no PEM without a passphrase (${String(error.code)})`
  }
}

/** Whether the CA of `ca` that signed `certificate` has also signed `other`. True if none of them signed `certificate`. */
export function hasSameCa(other: X509Certificate, { certificate, ca }: Omit<NodeTls, 'key'>): boolean {
  const issuer = allIn(ca).find((one) => leadsTo(allIn(certificate), [one]))
  return issuer === undefined || other.verify(issuer.publicKey)
}

function leadsTo([first, ...rest]: readonly X509Certificate[], roots: readonly X509Certificate[]): boolean {
  const signed = (by: X509Certificate | undefined): boolean =>
    by !== undefined && Date.parse(by.validTo) > Date.now() && first?.verify(by.publicKey) === true
  return roots.some(signed) || (signed(rest[0]) && leadsTo(rest, roots))
}

function allIn(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return blocks.map((one) => new X509Certificate(one))
}
