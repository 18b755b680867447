/** Fetches the certificate that a node presents. Only a TLS handshake is performed, and no request is sent. */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { type ConnectionOptions, connect, type PeerCertificate } from 'node:tls'
import { hostOf, portOf } from './description.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { parseProxy, ProxyError } from '../../vault/proxy.ts'
import { openTunnel } from '../../vault/tunnel.ts'

const TIMEOUT_MS = 10_000

export type Served = PeerCertificate | 'refused' | 'silent'

/** Checks whether the served certificate is the first one in `pem`. */
export function isSame(served: Served, pem: string): boolean {
  return typeof served !== 'string' && served.fingerprint256 === new X509Certificate(pem).fingerprint256
}

/**
 * Returns the certificate served at `address`. Returns `refused` if it fails verification with `trust` (for example, it
 * has expired), and `silent` if the connection fails.
 */
export async function servedCertificate(
  address: string,
  trust: ConnectionOptions,
  proxy?: Endpoint['connection']['proxy'],
): Promise<Served> {
  if (proxy === undefined) return shakeHands(address, trust)
  try {
    const to = { host: hostOf(address), port: portOf(address) }
    return await shakeHands(address, { ...trust, socket: await openTunnel(parseProxy(proxy), to, trust, TIMEOUT_MS) })
  } catch (error) {
    if (error instanceof ProxyError) return 'silent'
    throw error
  }
}

function shakeHands(address: string, trust: ConnectionOptions): Promise<Served> {
  const host = hostOf(address)
  // A proxy selects its certificate by the SNI name, which `connect` does not send by default.
  const servername = trust.servername ?? (isIP(host) === 0 ? host : undefined)
  return new Promise((resolve) => {
    const socket = connect({ ...trust, host, servername, port: portOf(address) }, () => {
      resolve(socket.getPeerCertificate())
      socket.end()
    })
    socket.setTimeout(TIMEOUT_MS, () => socket.destroy())
    for (const event of ['error', 'close'])
      socket.on(event, () => resolve(typeof socket.authorizationError === 'string' ? 'refused' : 'silent'))
  })
}

/**
 * Returns the certificate served at `address` if it passes verification with these connection settings. Otherwise
 * returns undefined.
 */
export async function acceptedCertificate(
  connection: Endpoint['connection'],
  address: string,
): Promise<PeerCertificate | undefined> {
  if (!address.startsWith('https:')) return undefined
  const { caCert: ca, clientCert: cert, clientKey: key, tlsServerName: servername, skipVerify } = connection
  const trust = { ca, cert, key, servername, rejectUnauthorized: skipVerify !== true }
  const served = await servedCertificate(address, trust, connection.proxy)
  return typeof served === 'string' ? undefined : served
}
