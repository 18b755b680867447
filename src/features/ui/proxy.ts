/**
 * Passes one request of the page on to Vault, within limits of size and time.
 *
 * Invariant: the request gains no right on the way. It gets no token, and cannot log in with this machine's certificate.
 */
import { isUtf8 } from 'node:buffer'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { describeFailure } from '../../base/findings/failure.ts'
import type { EnvironmentVault } from './environment-vault.ts'
import { refusal, type Reply } from './reply.ts'
import { mayBeCertificateLogin, type ToVault } from './route.ts'

/** Vault on raft stores 1 MiB in an entry; the rest is room for JSON's escapes. */
const MAX_BODY_BYTES = 4 * 1024 * 1024

/** A response that is too large is no outage: one team can cause it, and the web UI then goes on without that response. */
const STATUSES: Readonly<Record<string, number>> = { 'vault-timeout': 504, 'vault-too-large': 413 }

interface Passage {
  readonly vault: EnvironmentVault
  readonly kvMount: string
  readonly timeoutMs: number
}

export async function passOn(
  { method, path, query, headers }: ToVault,
  response: ServerResponse,
  { vault, kvMount, timeoutMs }: Passage,
): Promise<Reply> {
  const bytes = await readBody(response.req, MAX_BODY_BYTES)
  if (!Buffer.isBuffer(bytes)) return bytes
  if (!isUtf8(bytes)) return refusal(400, 'the body is not UTF-8')
  const ending = new AbortController()
  const timer = setTimeout(() => ending.abort(), timeoutMs)
  response.once('close', () => ending.abort())
  try {
    return await vault.use(async ({ relay, hasCertificate }) => {
      if (hasCertificate && mayBeCertificateLogin(path, kvMount))
        return refusal(403, 'this login is not passed on, because it could use the client certificate of plenum ui')
      const body = bytes.length === 0 ? undefined : bytes.toString()
      const request = { method, path, query, headers, body, signal: ending.signal }
      const { status, text, retryAfter, index } = await relay.pass(request)
      return { status, body: text, headers: { 'retry-after': retryAfter, 'x-vault-index': index } }
    })
  } catch (error) {
    const [problem] = describeFailure(error).problems
    if (problem === undefined || problem.code === 'internal') throw error
    const advice = problem.code === 'embedded-not-running' ? `: ${problem.hint}` : ''
    return refusal(STATUSES[problem.code] ?? 502, `${problem.message}${advice}`)
  } finally {
    clearTimeout(timer)
  }
}

/** What comes beyond the limit is read and dropped, so that the sender gets to see the refusal. */
export function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer | Reply> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= maxBytes) chunks.push(chunk)
      else resolve(refusal(413, `a request may have at most ${maxBytes} bytes`))
    })
    request.once('end', () => resolve(Buffer.concat(chunks)))
    request.once('error', () => resolve(refusal(400, 'the request broke off')))
  })
}
