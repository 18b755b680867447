/** HTTP responses of `plenum ui`. Files, proxied Vault responses and errors all get the same security headers. */
import type { ServerResponse } from 'node:http'

export interface Reply {
  readonly status: number
  readonly body: string | Buffer
  /** The default `content-type` is JSON, so that a browser never renders a Vault response as HTML. */
  readonly headers?: Readonly<Record<string, string | undefined>>
}

export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
}

/**
 * Builds an error reply in Vault's error format, so that the web UI can parse Plenum's errors and Vault's errors in the
 * same way.
 */
export function refusal(status: number, why: string, ...hints: string[]): Reply {
  return { status, body: JSON.stringify({ errors: [why, ...hints] }) }
}

export function send(response: ServerResponse, { status, body, headers }: Reply, isHttps: boolean): void {
  const all = {
    'content-type': 'application/json',
    ...headers,
    ...SECURITY_HEADERS,
    'Strict-Transport-Security': isHttps ? 'max-age=31536000' : undefined,
  }
  for (const [name, value] of Object.entries(all)) if (value !== undefined) response.setHeader(name, value)
  response.statusCode = status
  response.end(body)
}
