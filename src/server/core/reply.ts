/**
 * Converts outcomes to HTTP replies (the response envelope, 204, 404). This is the only place that maps errors to
 * status codes.
 */
import { BarrierError } from '../barrier/index.ts'
import { type JsonObject, stringifyJson } from '../../base/json/index.ts'
import { formatInstant } from '../logical/duration.ts'
import { type AuthBlock, LogicalError, type LogicalResponse, type Operation, type WrapInfo } from '../logical/index.ts'
import { StorageKeyError, StoreError } from '../storage/index.ts'
import type { CoreReply } from './request.ts'

/** A backend's response. For a successful login, it contains the token that the pipeline issued. */
export type Outcome = Exclude<LogicalResponse, { kind: 'grant' }>

const EMPTY_ERRORS = '{"errors":[]}\n'

/** Routes whose data is also copied to the top level of the response, where older clients expect it. */
const FLATTENED =
  /^sys\/(?:audit|audit-hash\/.+|auth(?:\/.+)?|capabilities(?:-self|-accessor)?|mounts(?:\/.+)?|policy(?:\/.*)?)$/

export interface ReplyContext {
  readonly id: string
  readonly path: string
  readonly operation: Operation
  readonly mountType: string
  /** The mount's default lease TTL, in seconds. */
  readonly defaultLeaseTtl: number
}

export function replyTo(outcome: Outcome, context: ReplyContext): CoreReply {
  const warnings = outcome.warnings ?? []
  switch (outcome.kind) {
    case 'none': {
      const reads = isReading(context.operation)
      if (warnings.length > 0) return envelope(reads ? 404 : 200, context, null, undefined, warnings)
      return reads ? { status: 404, body: EMPTY_ERRORS } : { status: 204, body: undefined }
    }
    case 'list':
      if (outcome.keys.length === 0 && outcome.more === undefined && warnings.length === 0)
        return { status: 404, body: EMPTY_ERRORS }
      return envelope(200, context, dataOf(outcome) ?? null, undefined, warnings)
    case 'data':
      return envelope(200, context, outcome.data, undefined, warnings, leaseSeconds(outcome.leaseDuration, context))
    case 'gone':
      return envelope(404, context, outcome.data, undefined, warnings)
    case 'auth':
      return envelope(200, context, null, outcome.auth, warnings)
    case 'accepted':
      return envelope(202, context, null, undefined, warnings)
    case 'raw':
      return { status: outcome.status, body: outcome.body }
    case 'stream':
      return { status: 200, body: undefined, stream: outcome.stream, headers: ['Content-Disposition', 'attachment'] }
    case 'wrapped':
      return wrappedReply(outcome.info)
  }
}

/** Checks whether an operation is read-only. */
export function isReading(operation: Operation): boolean {
  return operation === 'read' || operation === 'list' || operation === 'scan'
}

/** Returns the `data` of a backend's response, for the response body and the audit log. */
export function dataOf(outcome: Outcome): JsonObject | undefined {
  switch (outcome.kind) {
    case 'data':
      return outcome.data
    case 'gone':
      return outcome.data ?? undefined
    case 'list':
      return Object.assign(Object.create(null) as JsonObject, outcome.more, { keys: [...outcome.keys] })
    case 'raw':
      // The audit log hashes only string values. Keep the body as one string, so that all of it is hashed (security
      // statement S11).
      return {
        http_content_type: 'application/json',
        http_raw_body: outcome.body,
        http_status_code: outcome.status,
      }
    case 'none':
    case 'auth':
    case 'accepted':
    case 'stream':
    case 'wrapped':
      return undefined
  }
}

/** Checks whether a reply is a 404 with an empty error list. */
export function isEmptyReply(reply: CoreReply): boolean {
  return reply.body === EMPTY_ERRORS
}

/**
 * Returns the error to show to the client and in the audit log. Returns `undefined` for an unexpected error, whose
 * message could contain secrets.
 */
export function clientErrorOf(error: unknown): LogicalError | undefined {
  if (error instanceof LogicalError) return error
  // An invalid storage key is a client error, regardless of which layer detected it.
  if (error instanceof StorageKeyError) return new LogicalError('invalid-request', error.message, 'bare')
  // The server was sealed, or a snapshot replaced the store, while the request was in flight.
  const sealed =
    (error instanceof BarrierError && error.code === 'barrier-sealed') ||
    (error instanceof StoreError && error.code === 'store-replaced')
  return sealed ? new LogicalError('sealed', 'Vault is sealed', 'bare') : undefined
}

/** Converts an error to a reply. An unexpected error is passed to `report`, and the client gets a generic 500. */
export function replyToError(error: unknown, report: (error: unknown) => void): CoreReply {
  const clientError = clientErrorOf(error)
  if (clientError !== undefined)
    return { status: clientError.status, body: `${JSON.stringify({ errors: [clientError.clientText] })}\n` }
  report(error)
  return {
    status: 500,
    body: `${JSON.stringify({ errors: [new LogicalError('internal', 'internal error', 'wrapped').clientText] })}\n`,
  }
}

function envelope(
  status: number,
  context: ReplyContext,
  data: JsonObject | null,
  auth: AuthBlock | undefined,
  warnings: readonly string[],
  leaseDuration = 0,
): CoreReply {
  const text =
    `{"request_id":"${context.id}","lease_id":"","renewable":false,"lease_duration":${leaseDuration},"data":${data === null ? 'null' : stringifyJson(data)}` +
    `,"wrap_info":null,"warnings":${warnings.length === 0 ? 'null' : JSON.stringify(warnings)}` +
    `,"auth":${auth === undefined ? 'null' : JSON.stringify(wireAuth(auth))},"mount_type":"${context.mountType}"`
  return { status, body: `${text}${data !== null && FLATTENED.test(context.path) ? flattened(data) : ''}}\n` }
}

/**
 * Builds the reply for a wrapped response. `request_id` is empty, because the real ID is inside the wrapped response.
 */
function wrappedReply(info: WrapInfo): CoreReply {
  return rawReply(200, {
    request_id: '',
    lease_id: '',
    renewable: false,
    lease_duration: 0,
    data: null,
    wrap_info: {
      token: info.token,
      accessor: info.accessor,
      ttl: info.ttl,
      creation_time: formatInstant(info.creationTime),
      creation_path: info.creationPath,
      ...(info.wrappedAccessor === '' ? {} : { wrapped_accessor: info.wrappedAccessor }),
    },
    warnings: null,
    auth: null,
    mount_type: '',
  })
}

function leaseSeconds(duration: number | 'default' = 0, { defaultLeaseTtl }: ReplyContext): number {
  return duration === 'default' ? defaultLeaseTtl : duration
}

const ENVELOPE = new Set([
  'request_id',
  'lease_id',
  'renewable',
  'lease_duration',
  'data',
  'wrap_info',
  'warnings',
  'auth',
  'mount_type',
])

function flattened(data: JsonObject): string {
  return Object.entries(data)
    .filter(([name]) => !ENVELOPE.has(name))
    .map(([name, value]) => `,${JSON.stringify(name)}:${stringifyJson(value)}`)
    .join('')
}

function wireAuth(auth: AuthBlock): Record<string, unknown> {
  return {
    client_token: auth.clientToken,
    accessor: auth.accessor,
    policies: auth.policies,
    token_policies: auth.policies,
    metadata: auth.metadata,
    lease_duration: auth.leaseDuration,
    renewable: auth.renewable,
    entity_id: auth.entityId,
    token_type: auth.tokenType,
    orphan: auth.orphan,
    mfa_requirement: null,
    num_uses: auth.numUses,
  }
}

/** Builds a plain JSON reply with no envelope, for endpoints such as `sys/health`. */
export function rawReply(status: number, value: Readonly<Record<string, unknown>>): CoreReply {
  return { status, body: `${JSON.stringify(value)}\n` }
}
