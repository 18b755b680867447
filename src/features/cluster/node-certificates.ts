/** Issues node certificates with the cluster's own CA, and explains why clients would reject a certificate. */
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { lifetimeOf, SELF_RENEWED, validityOf } from '../../core/cluster/certificate-lifetime.ts'
import { type ClusterDescription, type ClusterNode, namesOf } from '../../core/cluster/description.ts'
import type { CertificateAuthority } from '../../base/system/issue-certificate.ts'

export async function issueForNode(
  cluster: ClusterDescription,
  node: ClusterNode,
  ca: CertificateAuthority,
  key: string,
  isOnHost = false,
): Promise<string> {
  const { issueCertificate } = await import('../../base/system/issue-certificate.ts')
  // Include 127.0.0.1, so that the `bao` command works on the node's own machine without setting an address.
  const names = [...new Set([...namesOf(cluster, node), '127.0.0.1'])]
  const days = lifetimeOf(cluster) / 86_400_000
  const commonName = isOnHost ? node.name + SELF_RENEWED : node.name
  const order = { names, commonName, key, days, now: Date.now(), random: randomBytes }
  return issueCertificate(ca, order)
}

/** A node's TLS files, in PEM format. `certificate` may be followed by intermediate CA certificates. */
export interface NodeTls {
  readonly certificate: string
  readonly key: string
  readonly ca: string
}

/**
 * Explains why clients would reject the certificate. The result completes the sentence "the certificate …", as in "does
 * not match its private key". Returns undefined if the certificate is valid for all of `names`.
 */
export function certificateFault({ certificate, key, ca }: NodeTls, names: readonly string[]): string | undefined {
  try {
    const own = new X509Certificate(certificate)
    if (Date.parse(own.validTo) < Date.now()) return `expired on ${own.validTo}`
    if (Date.parse(own.validFrom) > Date.now()) return `is not valid until ${own.validFrom}`
    const lacking = names.find(
      (name) => (isIP(name) === 0 ? own.checkHost(name, { subject: 'never' }) : own.checkIP(name)) === undefined,
    )
    if (lacking !== undefined) return `is not valid for ${lacking}`
    if (!own.checkPrivateKey(createPrivateKey(key))) return 'does not match its private key'
    return leadsTo(allIn(certificate), allIn(ca)) ? undefined : 'is not signed by a valid CA in ca.pem'
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error
    return `or its key is not valid, unencrypted PEM (${String(error.code)})`
  }
}

/** Checks whether `one` was issued after `other`. Returns false if either is not a certificate. */
export function isNewer(one: string | Buffer, other: string): boolean {
  try {
    return validityOf(one).createdAt > validityOf(other).createdAt
  } catch (error) {
    if (error instanceof Error && 'code' in error) return false
    throw error
  }
}

/**
 * Checks whether the same CA signed `certificate` and `other`. If the CA of `certificate` is not in the `ca` bundle, no
 * comparison is possible and the CAs are assumed to be the same.
 */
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
