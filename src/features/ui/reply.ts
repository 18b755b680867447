/** An answer of `plenum ui`. Every one carries the same security headers, be it a file, Vault's answer or a refusal. */
import type { ServerResponse } from 'node:http'

export interface Reply {
  readonly status: number
  readonly body: string | Buffer
  /** Without a `content-type` the body counts as JSON, so that no browser shows an answer of Vault as a page. */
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

/** Has the form of Vault's errors, so the page reads both alike. */
export function refusal(status: number, why: string): Reply {
  return { status, body: JSON.stringify({ errors: [why] }) }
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
