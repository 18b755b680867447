/**
 * Builds a request's state (`Exchange`) and runs the request through the pipeline. Requests that no caller may make,
 * such as those for an unknown namespace, are rejected first. This file also tracks in-flight requests, response
 * statuses and slow requests.
 */
import { randomUUID } from 'node:crypto'
import type { JsonObject } from '../../base/json/index.ts'
import type { Operation } from '../logical/index.ts'
import type { Activity } from './activity.ts'
import type { Report } from './events.ts'
import type { Exchange } from './exchange.ts'
import { runPipeline } from './pipeline.ts'
import { replyTo, replyToError, withLimit } from './reply.ts'
import type { CoreMethod, CoreReply, CoreRequest } from './request.ts'
import type { Session } from './session.ts'
import { contextOf, parseWrapTtl } from './wrapping.ts'

const OPERATIONS: Readonly<Record<Exclude<CoreMethod, 'HEAD'>, Operation | 'help'>> = {
  GET: 'read',
  HELP: 'help',
  LIST: 'list',
  SCAN: 'scan',
  POST: 'update',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}

/** Any non-empty value of the `help` parameter counts as true, as in Vault. */
function asksForHelp({ method, query }: CoreRequest): boolean {
  const help = query?.['help']
  return method === 'GET' && help !== undefined && help !== ''
}

interface RequestHandlingContext {
  /** The request's arrival time, in Unix milliseconds. */
  readonly time: number
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number
  readonly activity: Activity
  readonly report: Report
}

/** Handles one request on an unsealed server. Never rejects. */
export async function handleUnsealed(
  request: CoreRequest,
  session: Session,
  { time, elapsed, activity, report }: RequestHandlingContext,
): Promise<CoreReply> {
  const refused = refuseEarly(request)
  if (refused !== undefined) return refused
  session.occupancy.enter()
  const began = elapsed()
  const requestId = randomUUID()
  const reportBug = (error: unknown): void => report({ kind: 'internal-error', error, requestId })
  let exchange: Exchange | undefined
  let status = 500
  try {
    exchange = exchangeOf(request, requestId, time)
    activity.begin(exchange)
    const outcome = await runPipeline(exchange, session)
    reportSlow(exchange, session.now(), report)
    const reply =
      outcome.kind === 'refused'
        ? replyToError(outcome.error, reportBug)
        : replyTo(outcome, contextOf(exchange, session))
    status = reply.status
    if (exchange.open && (outcome.kind === 'auth' || outcome.kind === 'wrapped')) activity.loggedIn()
    return withLimit(reply, exchange.limit, session.rateLimits.config.responseHeaders)
  } catch (error) {
    return replyToError(error, reportBug)
  } finally {
    if (exchange !== undefined) activity.end(exchange, status, began, elapsed())
    session.occupancy.leave()
  }
}

/** Threshold for reporting a slow request. Measured from arrival, including audit writes. */
const SLOW_MS = 1000

function reportSlow({ id, time, operation, mounted }: Exchange, now: number, report: Report): void {
  const milliseconds = now - time
  if (milliseconds < SLOW_MS) return
  report({ kind: 'slow-request', requestId: id, operation, mount: mounted?.entry.path ?? '', milliseconds })
}

/** @throws {LogicalError} 400 if the wrap TTL header is invalid */
function exchangeOf(request: CoreRequest, id: string, time: number): Exchange {
  const operation = asksForHelp(request) ? 'help' : OPERATIONS[request.method === 'HEAD' ? 'GET' : request.method]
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
    limit: undefined,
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
