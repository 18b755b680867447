/**
 * Builds a request's state (`Exchange`) and runs the request through the pipeline. Requests that no caller may make,
 * such as those for an unknown namespace, are rejected first.
 */
import { randomUUID } from 'node:crypto'
import type { JsonObject } from '../../base/json/index.ts'
import type { Operation } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'
import { runPipeline } from './pipeline.ts'
import { replyTo, replyToError } from './reply.ts'
import type { CoreMethod, CoreReply, CoreRequest } from './request.ts'
import type { Session } from './session.ts'
import { contextOf, parseWrapTtl } from './wrapping.ts'

const OPERATIONS: Readonly<Record<Exclude<CoreMethod, 'HEAD'>, Operation>> = {
  GET: 'read',
  LIST: 'list',
  SCAN: 'scan',
  POST: 'update',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}

/** Handles one request on an unsealed server. Never rejects. */
export async function handleUnsealed(request: CoreRequest, session: Session): Promise<CoreReply> {
  const refused = refuseEarly(request)
  if (refused !== undefined) return refused
  session.occupancy.enter()
  const requestId = randomUUID()
  const reportBug = (error: unknown): void => session.report({ kind: 'internal-error', error, requestId })
  try {
    const exchange = exchangeOf(request, requestId, session.now())
    const outcome = await runPipeline(exchange, session)
    if (outcome.kind === 'refused') return replyToError(outcome.error, reportBug)
    return replyTo(outcome, contextOf(exchange, session))
  } catch (error) {
    return replyToError(error, reportBug)
  } finally {
    session.occupancy.leave()
  }
}

/** @throws {LogicalError} 400 if the wrap TTL header is invalid */
function exchangeOf(request: CoreRequest, id: string, time: number): Exchange {
  const operation = OPERATIONS[request.method === 'HEAD' ? 'GET' : request.method]
  return {
    request,
    id,
    time,
    path:
      (operation === 'list' || operation === 'scan') && !request.path.endsWith('/') ? `${request.path}/` : request.path,
    operation,
    data: request.body ?? request.query,
    wrapTtl: parseWrapTtl(request.wrapTtl),
    mounted: undefined,
    rest: '',
    open: false,
    caller: undefined,
    sudo: false,
    grantedBy: undefined,
  }
}

/** Matches the header values that refer to the root namespace. */
const ROOT_NAMESPACE = /^\/?(?:root)?\/?$/

/** Returns an error reply if the request can be rejected before authentication. */
function refuseEarly({ method, namespace, contentType, body }: CoreRequest): CoreReply | undefined {
  const errors = (status: number, ...texts: string[]): CoreReply => ({
    status,
    body: `${JSON.stringify({ errors: texts })}\n`,
  })
  if (method === 'HEAD') return errors(405)
  // This server has no namespaces, so reject a request that names one. Ignoring the namespace would read or write the
  // wrong secret.
  if (!ROOT_NAMESPACE.test(namespace)) return errors(404, 'namespace not found')
  if (method === 'PATCH') return refusePatch(contentType, body, errors)
  return undefined
}

function refusePatch(
  contentType: string,
  body: JsonObject | undefined,
  errors: (status: number, ...texts: string[]) => CoreReply,
): CoreReply | undefined {
  const type = contentType.split(';')[0]?.trim().toLowerCase() ?? ''
  if (type === 'application/merge-patch+json') return undefined
  return errors(
    body === undefined || type === '' ? 400 : 415,
    `PATCH requires Content-Type of application/merge-patch+json, provided ${contentType}`,
  )
}
