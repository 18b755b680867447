/** Listener settings: where the server listens, and the TLS options and limits of each listener. */
import type { ForwardedFor } from './forwarded.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

export interface TlsSettings {
  /** The server certificate followed by any intermediate certificates, in PEM format. */
  readonly certificate: Buffer
  /** The private key in PEM format, without a passphrase. */
  readonly key: Buffer
  /** Default TLSv1.2. */
  readonly minVersion?: TlsVersion | undefined
  /** Default: the newest supported version. */
  readonly maxVersion?: TlsVersion | undefined
  /**
   * Whether to request a client certificate. With `ask` (the default), any client can connect, and its certificate is
   * validated only if it logs in with that certificate. With `require`, the handshake succeeds only with a certificate
   * that `clientCa` signed.
   */
  readonly clientCertificate?: 'none' | 'ask' | 'require' | undefined
  /** The CA certificate for verifying client certificates, in PEM format. */
  readonly clientCa?: Buffer | undefined
}

interface Limits {
  /** The maximum request body size, in bytes. Default 32 MiB. */
  readonly maxBodyBytes?: number | undefined
  /**
   * The timeout for receiving a request, in ms. The same timeout then applies separately to handling the request.
   * Default 90,000.
   */
  readonly requestTimeoutMs?: number | undefined
  /** How long a connection may wait for its next request, in ms. Default 65,000. */
  readonly idleTimeoutMs?: number | undefined
}

export interface TcpListener extends Limits {
  readonly kind: 'tcp'
  readonly host: string
  /** Use 0 to pick a free port. */
  readonly port: number
  /** If omitted, the listener serves plain HTTP. */
  readonly tls?: TlsSettings | undefined
  /** Whether `sys/metrics` can be read without a token on this listener. Default: false. */
  readonly openMetrics?: boolean | undefined
  /** If omitted, X-Forwarded-For is ignored and the socket address is used. */
  readonly forwardedFor?: ForwardedFor | undefined
}

export interface UnixListener extends Limits {
  readonly kind: 'unix'
  readonly path: string
  /** The file mode of the socket. Default 0600. */
  readonly mode?: number | undefined
  /** The owner of the socket file. Defaults to the user and group of this process. */
  readonly uid?: number | undefined
  readonly gid?: number | undefined
}

export type Listener = TcpListener | UnixListener

/** Thrown when a listener cannot be opened. The message never contains key material. */
export class ListenError extends CodedError<'listen-port-taken' | 'listen-refused' | 'listen-tls'> {}

/** Formats a listener's address: `127.0.0.1:8200`, `[::1]:8200` or a socket path. */
export function listenerAddressOf(listener: Listener): string {
  if (listener.kind === 'unix') return listener.path
  return `${listener.host.includes(':') ? `[${listener.host}]` : listener.host}:${listener.port}`
}
