/**
 * Forwards the web UI's requests for signing in and out to Vault, with limits on size and time.
 *
 * Invariant: the proxy never adds permissions to a request. It adds no token, and does not allow logins with this
 * machine's client certificate.
 */
import { isUtf8 } from 'node:buffer'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { describeFailure } from '../../base/findings/failure.ts'
import type { EnvironmentVault } from './environment-vault.ts'
import { refusal, type Reply } from './reply.ts'
import { mayBeCertificateLogin, type ToVault } from './route.ts'

const MAX_BODY_BYTES = 256 * 1024

interface ForwardOptions {
  readonly vault: EnvironmentVault
  readonly timeoutMs: number
}

export async function forwardToVault(
  { method, path, query, headers }: ToVault,
  response: ServerResponse,
  { vault, timeoutMs }: ForwardOptions,
): Promise<Reply> {
  const bytes = await readBody(response.req, MAX_BODY_BYTES)
  if (!Buffer.isBuffer(bytes)) return bytes
  if (!isUtf8(bytes)) return refusal(400, 'the request body is not valid UTF-8')
  const ending = new AbortController()
  const timer = setTimeout(() => ending.abort(), timeoutMs)
  response.once('close', () => ending.abort())
  try {
    return await vault.use(async ({ relay, endpoint }) => {
      if (endpoint.connection.clientCert !== undefined && mayBeCertificateLogin(path))
        return refusal(
          403,
          "this login request is blocked, because Vault could authenticate it with the web UI server's client certificate",
        )
      const body = bytes.length === 0 ? undefined : bytes.toString()
      const request = { method, path, query, headers, body, signal: ending.signal }
      const { status, text, retryAfter } = await relay.pass(request)
      return { status, body: text, headers: { 'retry-after': retryAfter } }
    })
  } catch (error) {
    const [problem] = describeFailure(error).problems
    if (problem === undefined || problem.code === 'internal') throw error
    const advice = ['embedded-not-running', 'service-not-running'].includes(problem.code) ? `: ${problem.hint}` : ''
    return refusal(problem.code === 'vault-timeout' ? 504 : 502, `${problem.message}${advice}`)
  } finally {
    clearTimeout(timer)
  }
}

/**
 * Reads the request body, or returns an error reply. Data beyond `maxBytes` is read and discarded, so that the client
 * still receives the error.
 */
export function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer | Reply> {
  return new Promise((resolve) => {
    if (request.destroyed) resolve(refusal(400, 'the request was interrupted'))
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= maxBytes) chunks.push(chunk)
      else resolve(refusal(413, `the request body exceeds the limit of ${maxBytes} bytes`))
    })
    request.once('end', () => resolve(Buffer.concat(chunks)))
    request.once('error', () => resolve(refusal(400, 'the request was interrupted')))
  })
}
