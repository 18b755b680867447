/**
 * The built-in test for HTTP: sends a GET request with the connection's credentials, then repeats it without them.
 *
 * Invariant: credentials are sent only to the connection's own origin. Response bodies are never read.
 */
import { request as plainRequest } from 'node:http'
import { request as tlsRequest } from 'node:https'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { FileLimitError, readBytes } from '../../base/text/index.ts'
import { UNREADABLE_TLS_FILE } from './model/database.ts'
import {
  hasCredentials,
  type Headers,
  type HttpRequest,
  isRedirect,
  isSuccess,
  verdictOfHttpStatus,
} from './model/http.ts'
import { FAILURES, failed, type Verdict } from './model/result.ts'
import { type Limits, networkFailure } from './reach.ts'

interface SendOptions extends Limits {
  readonly headers: Headers
  readonly idleMs: number | undefined
  readonly tls: SecureContextOptions & { readonly rejectUnauthorized: boolean }
}

interface Response {
  readonly code: number
  readonly location: string | undefined
}

export async function testRequest(request: HttpRequest, env: NodeJS.ProcessEnv, limits: Limits): Promise<Verdict> {
  let url = request.url.reveal()
  const files = url.protocol === 'https:' ? readTlsFiles(request, request.trustsEnv ? env : {}) : {}
  if (files === undefined) return UNREADABLE_TLS_FILE
  const tls = { ca: files.ca, rejectUnauthorized: request.verify !== false }
  const anonymous = {
    ...limits,
    idleMs: request.idleMs,
    tls,
    headers: { 'user-agent': 'plenum', accept: '*/*', ...request.headers },
  }
  const own = {
    ...anonymous,
    tls: { ...tls, ...files },
    headers: { ...anonymous.headers, ...request.credentials.reveal() },
  }
  let response = await send(url, own)
  for (let left = request.maxRedirects; left > 0 && 'code' in response && isRedirect(response.code); left -= 1) {
    const { location } = response
    const next = location !== undefined && URL.canParse(location, url.href) ? new URL(location, url) : undefined
    if (next?.origin !== url.origin) break
    url = Object.assign(next, { username: '', password: '' })
    response = await send(url, own)
  }
  if (!('code' in response)) return response
  if (!isSuccess(response.code) || !hasCredentials(request)) return verdictOfHttpStatus(request, response.code)
  const control = await send(url, anonymous)
  return verdictOfHttpStatus(request, response.code, 'code' in control ? control.code : undefined)
}

/**
 * Reads the CA and client certificate files, honouring the same environment variables as Python's `requests`. Returns
 * undefined if a file is missing or invalid.
 */
function readTlsFiles({ verify, clientFiles }: HttpRequest, env: NodeJS.ProcessEnv): SecureContextOptions | undefined {
  const caFile = verify === true ? env['REQUESTS_CA_BUNDLE'] || env['CURL_CA_BUNDLE'] : verify
  try {
    const [cert, key = cert] = clientFiles.map((file) => readBytes(file))
    const files = { ca: caFile ? readBytes(caFile) : undefined, cert, key }
    createSecureContext(files)
    return files
  } catch (error) {
    if (error instanceof FileLimitError || (error instanceof Error && 'code' in error)) return undefined
    throw error
  }
}

async function send(url: URL, { headers, tls, idleMs, timeoutMs, signal }: SendOptions): Promise<Response | Verdict> {
  const isTls = url.protocol === 'https:'
  const request = (isTls ? tlsRequest : plainRequest)(url, { ...tls, headers, agent: false, timeout: idleMs, signal })
  let step: 'dns' | 'tcp' | 'tls' | 'request' = /[g-z]/i.test(url.hostname) ? 'dns' : 'tcp'
  request.once('socket', (socket) => {
    socket.once('lookup', () => (step = 'tcp'))
    socket.once('connect', () => (step = isTls ? 'tls' : 'request'))
    socket.once('secureConnect', () => (step = 'request'))
  })
  let timer: NodeJS.Timeout | undefined
  const result = await new Promise<Response | Verdict>((resolve) => {
    timer = setTimeout(() => resolve(failed(step, 'timed out', FAILURES.tcpTimeout.hint)), timeoutMs)
    request.once('timeout', () => resolve(failed(step, 'no response within extra.timeout', 'increase extra.timeout')))
    request.once('response', ({ statusCode = 0, headers: { location } }) => resolve({ code: statusCode, location }))
    request.on('error', (error) =>
      resolve(
        step === 'tls' ? FAILURES.tls : step === 'request' ? { ...FAILURES.closed, step } : networkFailure(error),
      ),
    )
    request.end()
  })
  clearTimeout(timer)
  request.destroy()
  signal.throwIfAborted()
  return result
}
