/**
 * Generates CAs and server certificates in memory. They are used by the OpenBao service and by cluster nodes.
 * A library handles the X.509 encoding.
 */
import 'reflect-metadata'
import { createPublicKey, generateKeyPairSync } from 'node:crypto'
import { isIP } from 'node:net'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'

/** A CA certificate, a server certificate and the server's private key, all in PEM format. */
export interface DevPair {
  readonly authority: string
  readonly certificate: string
  /** The server's private key, in PKCS #8 format. */
  readonly key: string
}

export interface DevPairOptions {
  /** The DNS names and IP addresses that the certificate is for. */
  readonly names: readonly string[]
  readonly commonName: string
  /** The current time, in Unix milliseconds. */
  readonly now: number
  /** Returns the requested number of random bytes. */
  readonly random: (bytes: number) => Buffer
}

const EC = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS

export interface CertificateRequestOptions extends DevPairOptions {
  /** The private key that the certificate is for, from `newKey`. */
  readonly key: string
  readonly days: number
}

export type CertificateAuthority = Pick<DevPair, 'certificate' | 'key'>

/**
 * Issues a server certificate from a single-use CA. The CA's private key is discarded, so the CA cannot sign anything
 * else. There is no renewal: `days` must outlast the server.
 */
export async function issueDevPair(options: DevPairOptions, days = 365): Promise<DevPair> {
  const order = { ...options, days, key: newKey() }
  const authority = await issueCa({ ...order, commonName: 'Plenum dev CA', key: newKey() })
  return { authority: authority.certificate, certificate: await issueCertificate(authority, order), key: order.key }
}

/** Generates a private key and returns it as PKCS #8 PEM. */
export function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: EC.namedCurve })
  return privateKey.export({ type: 'pkcs8', format: 'pem' })
}

export async function issueCa(order: Omit<CertificateRequestOptions, 'names'>): Promise<CertificateAuthority> {
  const fields = await fieldsOf(order, order.key)
  const extensions = [
    new BasicConstraintsExtension(true, 0, true),
    new KeyUsagesExtension(KeyUsageFlags.keyCertSign, true),
    await SubjectKeyIdentifierExtension.create(fields.publicKey, false, crypto),
  ]
  const made = await X509CertificateGenerator.create({ ...fields, issuer: fields.subject, extensions }, crypto)
  return { certificate: `${made.toString('pem')}\n`, key: order.key }
}

export async function issueCertificate(
  authority: CertificateAuthority,
  order: CertificateRequestOptions,
): Promise<string> {
  const fields = await fieldsOf(order, authority.key)
  const extensions = [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth]),
    new SubjectAlternativeNameExtension(
      order.names.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value })),
    ),
    await AuthorityKeyIdentifierExtension.create(await publicKeyOf(authority.key), false, crypto),
    await SubjectKeyIdentifierExtension.create(fields.publicKey, false, crypto),
  ]
  const issuer = new X509Certificate(authority.certificate).subjectName
  const made = await X509CertificateGenerator.create({ ...fields, issuer, extensions }, crypto)
  return `${made.toString('pem')}\n`
}

async function fieldsOf(
  { commonName, key, now, days, random }: Omit<CertificateRequestOptions, 'names'>,
  signer: string,
) {
  return {
    notBefore: new Date(now - MINUTE_MS),
    notAfter: new Date(now + days * DAY_MS),
    serialNumber: serial(random),
    subject: named(commonName),
    publicKey: await publicKeyOf(key),
    signingKey: await crypto.subtle.importKey('pkcs8', PemConverter.decodeFirst(signer), EC, false, ['sign']),
    signingAlgorithm: EC,
  }
}

function named(commonName: string): Name {
  return new Name([{ CN: [commonName] }])
}

function publicKeyOf(key: string): ReturnType<typeof crypto.subtle.importKey> {
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' })
  return crypto.subtle.importKey('spki', spki, EC, true, ['verify'])
}

/** Returns a random serial number. Its first byte is 1, so it is always positive and 16 bytes long. */
function serial(random: (bytes: number) => Buffer): string {
  return `01${random(15).toString('hex')}`
}
