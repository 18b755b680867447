/**
 * Explains why a request got no response, by converting system, TLS and undici error codes into messages with advice.
 * Pure.
 *
 * For codes that are not in the tables, the message contains the code and the original error message.
 */
import type { VaultErrorCode } from './errors.ts'
import { ProxyError } from './proxy.ts'

export interface Failure {
  readonly code: VaultErrorCode
  /** What happened and how to fix it. Shown after the server's address. */
  readonly text: string
  /** Whether a retry may succeed. False after a certificate error, for example. */
  readonly retryable: boolean
  /** True if the failure guarantees that the server did not process the request. */
  readonly beforeEffect: boolean
}

/**
 * In the messages below, this placeholder is replaced by the name of the address setting, such as `VAULT_ADDR` (see the
 * client option `addressFrom`).
 */
const ADDRESS_PLACEHOLDER = '<address>'

const CONNECTION: Readonly<Record<string, string>> = {
  ECONNREFUSED: `connection refused; start the server, or correct ${ADDRESS_PLACEHOLDER}`,
  ENOTFOUND: `the host name could not be resolved; check ${ADDRESS_PLACEHOLDER} and your DNS settings`,
  EAI_AGAIN: 'the DNS server did not respond; check your DNS settings and try again',
  EHOSTUNREACH: 'no route to the host; check the network or VPN',
  ENETUNREACH: 'no route to the network; check the network or VPN',
  ETIMEDOUT: 'the connection timed out; check the address and the firewall',
  UND_ERR_CONNECT_TIMEOUT: 'the connection timed out; check the address and the firewall',
  ECONNRESET: 'the connection was reset by the server or a proxy',
  EPIPE: 'the server or a proxy closed the connection while the request was being sent',
  UND_ERR_SOCKET: 'the connection was closed before the response was complete',
  UND_ERR_DESTROYED: 'the client has already been closed',
  UND_ERR_CLOSED: 'the client has already been closed',
}

const TRUST = 'set VAULT_CACERT to the PEM file of the CA that signed the certificate'

const TLS: Readonly<Record<string, string>> = {
  ERR_TLS_CERT_ALTNAME_INVALID:
    "the server's certificate does not match the host name; change the address or VAULT_TLS_SERVER_NAME to a name that the certificate lists",
  SELF_SIGNED_CERT_IN_CHAIN: `the server's certificate is signed by an untrusted CA; ${TRUST}`,
  DEPTH_ZERO_SELF_SIGNED_CERT: "the server's certificate is self-signed; set VAULT_CACERT to its PEM file",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: `the server's certificate is signed by an untrusted CA; ${TRUST}`,
  UNABLE_TO_GET_ISSUER_CERT: `the server's certificate is signed by an untrusted CA; ${TRUST}`,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: `the server's certificate is signed by an untrusted CA; ${TRUST}`,
  CERT_HAS_EXPIRED: "the server's certificate has expired; renew it, and check this machine's clock",
  CERT_NOT_YET_VALID: "the server's certificate is not valid yet; check this machine's clock",
  CERT_SIGNATURE_FAILURE: "the signature on the server's certificate does not match its issuing CA; check VAULT_CACERT",
  ERR_SSL_WRONG_VERSION_NUMBER: 'the server does not use TLS on this port; use http:// or the TLS port',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'the server does not use TLS on this port; use http:// or the TLS port',
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    'the server requires a client certificate; set VAULT_CLIENT_CERT and VAULT_CLIENT_KEY',
  ERR_OSSL_X509_KEY_VALUES_MISMATCH: 'the client certificate does not match its key',
}

/** Errors that occur before a connection is available, so the request cannot have been sent. */
const NEVER_CONNECTED: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
  'UND_ERR_DESTROYED',
  'UND_ERR_CLOSED',
])

const CLOSED: ReadonlySet<string> = new Set(['UND_ERR_DESTROYED', 'UND_ERR_CLOSED'])

/**
 * Explains a connection error. `sent` is whether the transport had an open connection when it failed. `addressFrom` is
 * the setting to correct if the address is wrong, such as `VAULT_ADDR`.
 */
export function explainFailure(cause: unknown, sent: boolean, addressFrom = 'the address'): Failure {
  if (cause instanceof ProxyError)
    return { code: 'vault-unreachable', text: cause.message, retryable: cause.retryable, beforeEffect: true }
  const code = codeOf(cause)
  const tls = messageForCode(TLS, code)
  if (tls !== undefined)
    return { code: 'vault-tls', text: withErrorCode(code, tls), retryable: false, beforeEffect: true }
  if (/^(?:ERR_(?:SSL|TLS|OSSL)_|CERT_|UNABLE_TO_|EPROTO$)/.test(code)) {
    const text = withErrorCode(
      code,
      `the TLS connection failed (${messageOf(cause)}); check the client and server certificates`,
    )
    return { code: 'vault-tls', text, retryable: false, beforeEffect: true }
  }
  if (code.startsWith('HPE_')) {
    const text = withErrorCode(code, `the response is not valid HTTP/1.1; check the port in ${addressFrom}`)
    return { code: 'vault-malformed-answer', text, retryable: false, beforeEffect: false }
  }
  const text =
    messageForCode(CONNECTION, code)?.replace(ADDRESS_PLACEHOLDER, () => addressFrom) ??
    `${messageOf(cause)}; check the server and ${addressFrom}`
  const beforeEffect = !sent || NEVER_CONNECTED.has(code)
  return { code: 'vault-unreachable', text: withErrorCode(code, text), retryable: !CLOSED.has(code), beforeEffect }
}

/**
 * Returns the error's code. When a host has several IP addresses, Node tries each one and throws an AggregateError. In
 * that case, returns the code of the first error in the AggregateError.
 */
function codeOf(cause: unknown): string {
  if (typeof cause !== 'object' || cause === null) return ''
  if ('code' in cause && typeof cause.code === 'string') return cause.code
  if (!(cause instanceof AggregateError)) return ''
  return cause.errors.map(codeOf).find((code) => code !== '') ?? ''
}

function messageOf(cause: unknown): string {
  return cause instanceof Error && cause.message !== '' ? cause.message.trim() : 'unknown cause'
}

function messageForCode(table: Readonly<Record<string, string>>, code: string): string | undefined {
  return Object.hasOwn(table, code) ? table[code] : undefined
}

function withErrorCode(code: string, text: string): string {
  return code === '' ? text : `${text} (${code})`
}
