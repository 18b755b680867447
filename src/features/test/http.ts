/**
 * The built-in test for HTTP: sends a GET request with the connection's credentials, then repeats it without them.
 *
 * Invariant: credentials are sent only to the connection's own origin. A body is read only to show an error.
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
import { redactError } from './model/secrets.ts'
import { type AttemptOptions, networkFailure } from './reach.ts'

interface SendOptions extends AttemptOptions {
  readonly headers: Headers
  readonly idleMs: number | undefined
  readonly tls: SecureContextOptions & { readonly rejectUnauthorized: boolean }
}

interface Response {
  readonly code: number
  readonly location: string | undefined
  readonly text?: string
}

type Failure = Verdict & { readonly text?: string }

const MAX_BODY_LENGTH = 20_000

export async function testRequest(
  request: HttpRequest,
  env: NodeJS.ProcessEnv,
  limits: AttemptOptions,
): Promise<Verdict> {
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
  const { text, ...rest } = response
  const sent = Object.values(request.credentials.reveal())
  const error = limits.showsError && text ? { error: redactError(request.subject, text, sent) } : {}
  if (!('code' in rest)) return { ...rest, ...error }
  if (!isSuccess(rest.code) || !hasCredentials(request)) return { ...verdictOfHttpStatus(request, rest.code), ...error }
  const control = await send(url, { ...anonymous, showsError: false })
  return verdictOfHttpStatus(request, rest.code, 'code' in control ? control.code : undefined)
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

async function send(url: URL, options: SendOptions): Promise<Response | Failure> {
  const { headers, tls, idleMs, timeoutMs, showsError, signal } = options
  const isTls = url.protocol === 'https:'
  const request = (isTls ? tlsRequest : plainRequest)(url, { ...tls, headers, agent: false, timeout: idleMs, signal })
  let step: 'dns' | 'tcp' | 'tls' | 'request' = /[g-z]/i.test(url.hostname) ? 'dns' : 'tcp'
  request.once('socket', (socket) => {
    socket.once('lookup', () => (step = 'tcp'))
    socket.once('connect', () => (step = isTls ? 'tls' : 'request'))
    socket.once('secureConnect', () => (step = 'request'))
  })
  let timer: NodeJS.Timeout | undefined
  const result = await new Promise<Response | Failure>((resolve) => {
    timer = setTimeout(() => resolve(failed(step, 'timed out', FAILURES.tcpTimeout.hint)), timeoutMs)
    request.once('timeout', () => resolve(failed(step, 'no response within extra.timeout', 'increase extra.timeout')))
    request.once('response', (response) => {
      const head = { code: response.statusCode ?? 0, location: response.headers.location }
      if (!showsError || head.code < 400) return resolve(head)
      let text = ''
      const finish = (): void => resolve({ ...head, text })
      clearTimeout(timer)
      timer = setTimeout(finish, timeoutMs)
      response.setEncoding('utf8').once('close', finish)
      response.on('data', (chunk: string) => {
        text += chunk
        if (text.length > MAX_BODY_LENGTH) finish()
      })
    })
    request.on('error', (error) => {
      const verdict =
        step === 'tls' ? FAILURES.tls : step === 'request' ? { ...FAILURES.closed, step } : networkFailure(error)
      resolve({ ...verdict, text: error.message })
    })
    request.end()
  })
  clearTimeout(timer)
  request.destroy()
  signal.throwIfAborted()
  return result
}
