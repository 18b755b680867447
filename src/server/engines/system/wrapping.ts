/** `sys/wrapping`: wrap, lookup, unwrap and rewrap. The core handles wrapping of other endpoints' responses. */
import {
  badWrappingToken,
  invalidRequest,
  type LogicalRequest,
  type LogicalResponse,
  permissionDenied,
  type Route,
} from '../../logical/index.ts'
import { formatInstant } from '../../logical/duration.ts'
import { stringField } from '../../logical/fields.ts'
import type { WrappingPort } from './host.ts'

export function wrappingRoutes(wrapping: WrappingPort): Route[] {
  const find = (request: LogicalRequest) => lookup(wrapping, request)
  return [
    {
      pattern: /wrapping\/wrap/,
      operations: { update: wrap },
    },
    {
      pattern: /wrapping\/lookup/,
      operations: { read: find, update: find },
    },
    {
      pattern: /wrapping\/unwrap/,
      operations: { update: (request) => unwrap(wrapping, request) },
    },
    {
      pattern: /wrapping\/rewrap/,
      operations: { update: (request) => rewrap(wrapping, request) },
    },
  ]
}

/** Returns the request data as the response, which the core then wraps. */
function wrap({ data, wrapTtl = 0 }: LogicalRequest): LogicalResponse {
  if (wrapTtl === 0) throw invalidRequest('endpoint requires response wrapping to be used')
  return { kind: 'data', data }
}

/** Looks up a wrapping token. Knowing the token is enough: no other authentication is required. */
function lookup(wrapping: WrappingPort, { data, clientToken }: LogicalRequest): LogicalResponse {
  const token = given(data) || clientToken
  if (token === '') throw invalidRequest('missing "token" value in input')
  const found = wrapping.find(token)
  if (found === undefined) throw badWrappingToken()
  return {
    kind: 'data',
    data: {
      creation_ttl: found.creationTtl,
      creation_time: formatInstant(found.creationTime),
      creation_path: found.creationPath,
    },
  }
}

async function unwrap(wrapping: WrappingPort, request: LogicalRequest): Promise<LogicalResponse> {
  const { data, clientToken, caller } = request
  if (caller === undefined) throw permissionDenied()
  const token = given(data)
  const own = token === '' || token === clientToken
  const found = own ? wrapping.takeSpent(caller) : await wrapping.take(token)
  if (found === undefined) throw badWrappingToken()
  return { kind: 'raw', status: found.status, body: found.body }
}

/** Issues a new wrapping token for the same response. The caller can request a shorter TTL, but not a longer one. */
async function rewrap(wrapping: WrappingPort, { data, wrapTtl = 0 }: LogicalRequest): Promise<LogicalResponse> {
  const info = await wrapping.rewrap(given(data), wrapTtl)
  if (info === undefined) throw badWrappingToken()
  return { kind: 'wrapped', info }
}

function given(data: LogicalRequest['data']): string {
  return stringField(data, 'token') ?? ''
}
