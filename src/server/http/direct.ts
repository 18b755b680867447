/**
 * The HTTP API for clients in the server's own process. A request goes through the same steps as a network request
 * (path, limits, token, policy, audit) and gets the same response. Only the sockets are skipped, because they dominate
 * the cost when a process sends ten thousand requests to itself.
 */
import type { Core, CoreReply } from '../core/index.ts'
import { decodeBody } from './body.ts'
import { DEFAULT_LIMITS } from './open.ts'
import { readHead, refusal } from './request.ts'

export interface DirectRequest {
  readonly method: string
  /** The path, including the query string. */
  readonly path: string
  /** Header names must be lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
}

export interface DirectAnswer {
  readonly status: number
  readonly text: string
}

/** Returns a function that handles in-process requests. The function never rejects. */
export function createDirectHandler(
  core: Core,
  onInternalError: (error: unknown) => void,
): (request: DirectRequest) => Promise<DirectAnswer> {
  const answer = async ({ method, path, headers, body }: DirectRequest): Promise<DirectAnswer> => {
    const head = readHead({ method, url: path, headers, ...SELF })
    if (head.kind === 'refused') return toDirectResponse(head.reply)
    const { request, body: kind } = head
    if (kind !== 'document' || body === undefined) return toDirectResponse(await core.handle(request))
    const bytes = Buffer.from(body)
    const decoded = decodeBody(bytes.length > DEFAULT_LIMITS.maxBodyBytes ? 'too-large' : bytes, request.contentType)
    if (decoded.kind === 'refused') return toDirectResponse(refusal(decoded.status, decoded.text))
    return toDirectResponse(await core.handle(decoded.kind === 'none' ? request : { ...request, body: decoded.data }))
  }
  return async (request) => {
    try {
      return await answer(request)
    } catch (error) {
      onInternalError(error)
      return { status: 500, text: INTERNAL_ERROR }
    }
  }
}

export const INTERNAL_ERROR = '{"errors":["internal error"]}\n'

/** The remote address that the audit log shows for in-process requests. Port 0 means that no socket was used. */
const SELF = { remoteAddress: '127.0.0.1', remotePort: 0 } as const

function toDirectResponse(reply: CoreReply): DirectAnswer {
  // In-process requests do not support streamed responses, so return an error instead. The stream needs no cleanup,
  // because it holds no resources until it is read.
  const { status, body } =
    reply.stream === undefined ? reply : refusal(400, 'this endpoint is only available over HTTP')
  return { status, text: body ?? '' }
}
