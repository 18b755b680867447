/** Converts the request line and headers into a `CoreRequest`, or into an immediate error response. */
import type { IncomingHttpHeaders } from 'node:http'
import { type CoreMethod, type CoreReply, type CoreRequest, takesUpload } from '../core/index.ts'
import { LogicalError } from '../logical/index.ts'
import { canonicalPath } from './path.ts'
import { parseQuery } from './query.ts'

/** The request line and headers as received, from any transport. */
export interface Head {
  /**
   * The HTTP method that the client sent. This includes LIST and SCAN, which `foreign-verbs.ts` hides from Node's
   * parser.
   */
  readonly method: string
  /** The request target, including the query string. */
  readonly url: string
  readonly headers: IncomingHttpHeaders
  readonly remoteAddress: string
  readonly remotePort: number
}

/** The kind of body to read after the headers. */
export type BodyKind = 'none' | 'document' | 'upload'

export type ReadHead =
  | { readonly kind: 'request'; readonly request: CoreRequest; readonly body: BodyKind }
  | { readonly kind: 'refused'; readonly reply: CoreReply }

const METHODS: ReadonlyMap<string, CoreMethod> = new Map([
  ['GET', 'GET'],
  ['HEAD', 'HEAD'],
  ['POST', 'POST'],
  ['PUT', 'PUT'],
  ['PATCH', 'PATCH'],
  ['DELETE', 'DELETE'],
  ['LIST', 'LIST'],
  ['SCAN', 'SCAN'],
])
const WITH_BODY: ReadonlySet<CoreMethod> = new Set<CoreMethod>(['POST', 'PUT', 'PATCH'])
const MAX_TOKEN_LENGTH = 32 * 1024

export const NO_ERRORS = '{"errors":[]}\n'

export function readHead(head: Head): ReadHead {
  const method = METHODS.get(head.method)
  if (method === undefined) return refused(405, undefined)
  const { url, headers, remoteAddress, remotePort } = head
  const mark = url.indexOf('?')
  const path = canonicalPath(mark === -1 ? url : url.slice(0, mark))
  if (path.kind === 'refused') return refused(path.status, path.text)
  const token = tokenOf(headers)
  if (token === undefined) return refused(400, 'the token header is too long or contains control characters')
  const query = mark === -1 ? undefined : parseQuery(url.slice(mark + 1))
  if (query?.kind === 'refused') return refused(400, undefined)
  const request: CoreRequest = {
    method: method === 'GET' ? (query?.verb ?? method) : method,
    path: path.path,
    query: query?.data,
    body: undefined,
    contentType: headers['content-type'] ?? '',
    token,
    namespace: headerOf(headers, 'x-vault-namespace'),
    wrapTtl: headerOf(headers, 'x-vault-wrap-ttl'),
    remoteAddress,
    remotePort,
  }
  return { kind: 'request', request, body: bodyKindOf(method, path.path) }
}

function bodyKindOf(method: CoreMethod, path: string): BodyKind {
  if (!WITH_BODY.has(method)) return 'none'
  return takesUpload(path) ? 'upload' : 'document'
}

export function refusal(status: number, text: string | undefined): CoreReply {
  return { status, body: text === undefined ? NO_ERRORS : `${JSON.stringify({ errors: [text] })}\n` }
}

/** Returns the error response for a `LogicalError`, or `undefined` for any other error, which is a bug. */
export function refusalFor(error: unknown): CoreReply | undefined {
  return error instanceof LogicalError ? refusal(error.status, error.clientText) : undefined
}

function refused(status: number, text: string | undefined): ReadHead {
  return { kind: 'refused', reply: refusal(status, text) }
}

/**
 * Returns the X-Vault-Token header, or else the bearer token. Returns an empty string if the request has neither.
 * Returns `undefined` if the value cannot be a valid token (security statement S56).
 */
function tokenOf(headers: IncomingHttpHeaders): string | undefined {
  const { authorization } = headers
  const token =
    headerOf(headers, 'x-vault-token') ||
    (authorization?.startsWith('Bearer ') === true ? authorization.slice(7).trim() : '')
  if (token === '') return token
  return token.length > MAX_TOKEN_LENGTH || !/^[\x20-\x7e]*$/.test(token) ? undefined : token
}

function headerOf(headers: IncomingHttpHeaders, name: string): string {
  const value = headers[name]
  return Array.isArray(value) ? (value[0] ?? '') : (value ?? '')
}
