/** Looks at the certificate that a node presents, with a handshake and no request. */
import { isIP } from 'node:net'
import { type ConnectionOptions, connect, type PeerCertificate } from 'node:tls'
import { hostOf, portOf } from './description.ts'
import type { Endpoint } from '../runtime/endpoint.ts'

const TIMEOUT_MS = 10_000

/** `refused` is a certificate that a client with `trust` does not accept, such as one that has ended. */
export function servedCertificate(
  address: string,
  trust: ConnectionOptions,
): Promise<PeerCertificate | 'refused' | 'silent'> {
  const host = hostOf(address)
  // A proxy chooses its certificate by this name, which `connect` does not send by itself.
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

/** The certificate that a client with these settings gets and accepts, if there is one. */
export async function servedTo(
  connection: Endpoint['connection'],
  address: string,
): Promise<PeerCertificate | undefined> {
  if (!address.startsWith('https:')) return undefined
  const { caCert: ca, clientCert: cert, clientKey: key, tlsServerName: servername, skipVerify } = connection
  const served = await servedCertificate(address, {
    ca,
    cert,
    key,
    servername,
    rejectUnauthorized: skipVerify !== true,
  })
  return typeof served === 'string' ? undefined : served
}
