/**
 * The request pipeline. Every request under `/v1/` goes through these steps in order, except for the few endpoints that
 * work while sealed.
 *
 * Invariant: backends are reachable only through the pipeline, after the token, policy and audit steps succeed. A
 * response is sent only after its audit entry is stored, and rejected requests are audited too. The pipeline fails
 * closed: an error in any step rejects the request.
 */
import type { AuditedRequest, AuditedResponse } from '../audit/index.ts'
import { authenticate, authorize, consumeUse, decideCreateOrUpdate, findMount, requireMount } from './steps.ts'
import type { Exchange } from './exchange.ts'
import { performLogin } from './login.ts'
import { issueToken, performRequest, retireSpentToken } from './perform.ts'
import { dataOf, isReading, type Outcome, clientErrorOf } from './reply.ts'
import type { Session } from './session.ts'
import { checkWrappingToken, wrapOutcome } from './wrapping.ts'

interface Step {
  readonly name: string
  readonly run: (exchange: Exchange, session: Session) => void | Promise<void>
}

interface Refused {
  readonly kind: 'refused'
  readonly error: unknown
}

/**
 * The checks that can reject a request. Their only side effect is to count the request against the token's use limit.
 */
export const REQUEST_CHECKS: readonly Step[] = [
  { name: 'find-mount', run: findMount },
  { name: 'check-wrapping-token', run: checkWrappingToken },
  { name: 'authenticate', run: authenticate },
  // The request counts against the token's use limit even if a later step rejects the request.
  { name: 'consume-use', run: consumeUse },
  { name: 'decide-create-or-update', run: decideCreateOrUpdate },
  { name: 'authorize', run: authorize },
  // Runs after the policy check, so that only authorized callers learn that a mount does not exist.
  { name: 'require-mount', run: requireMount },
]

/** Runs one request. Errors that a client can cause are returned as a `refused` outcome, never thrown. */
export async function runPipeline(exchange: Exchange, session: Session): Promise<Outcome | Refused> {
  const refusal = await runRequestChecks(exchange, session)
  const outcome = await execute(exchange, session, refusal)
  await retireSpentToken(exchange, session)
  return outcome
}

async function execute(exchange: Exchange, session: Session, refusal: Refused | undefined): Promise<Outcome | Refused> {
  const { audit } = session
  if (!audit.enabled) return refusal ?? perform(exchange, session)

  const audited = auditedRequest(exchange)
  const refused = refusal === undefined ? undefined : errorText(refusal.error)
  if (refusal !== undefined || hasNoEffect(exchange)) {
    // This request has no side effects, so it can run before it is audited. The request and response entries are then
    // stored in one write, before the response is sent.
    const outcome = refusal ?? (await perform(exchange, session))
    const { response, error } = auditedResponse(outcome, session.now())
    await audit.exchange(audited, refused, response, error)
    return outcome
  }
  await audit.request(audited, undefined)
  const outcome = await perform(exchange, session)
  const { response, error } = auditedResponse(outcome, session.now())
  await audit.response(audited, response, error)
  return outcome
}

async function runRequestChecks(exchange: Exchange, session: Session): Promise<Refused | undefined> {
  try {
    for (const { run } of REQUEST_CHECKS) {
      const done = run(exchange, session)
      if (done !== undefined) await done
    }
    return undefined
  } catch (error) {
    return { kind: 'refused', error }
  }
}

async function perform(exchange: Exchange, session: Session): Promise<Outcome | Refused> {
  try {
    const response = await (exchange.open ? performLogin(exchange, session) : performRequest(exchange))
    const outcome = response.kind === 'grant' ? await issueToken(exchange, session, response) : response
    return exchange.wrapTtl === 0 ? outcome : await wrapOutcome(exchange, session, outcome)
  } catch (error) {
    return { kind: 'refused', error }
  }
}

function hasNoEffect({ operation, caller, wrapTtl }: Exchange): boolean {
  // Response wrapping creates a token, even for a read.
  if (wrapTtl > 0) return false
  return isReading(operation) && (caller === undefined || caller.numUses === 0)
}

function auditedRequest(exchange: Exchange): AuditedRequest {
  const { request, mounted } = exchange
  return {
    id: exchange.id,
    operation: exchange.operation,
    path: exchange.path,
    data: exchange.data,
    clientToken: request.token,
    caller: exchange.caller,
    remoteAddress: request.remoteAddress,
    remotePort: request.remotePort,
    mount: mounted?.entry,
    grantedBy: exchange.grantedBy,
    time: exchange.time,
    wrapTtl: exchange.wrapTtl,
  }
}

interface Recorded {
  readonly response: AuditedResponse
  readonly error: string | undefined
}

function auditedResponse(outcome: Outcome | Refused, time: number): Recorded {
  if (outcome.kind === 'refused') {
    return { response: { data: undefined, auth: undefined, warnings: [], time }, error: errorText(outcome.error) }
  }
  const auth = outcome.kind === 'auth' ? outcome.auth : undefined
  const wrapInfo = outcome.kind === 'wrapped' ? outcome.info : undefined
  return {
    response: { data: dataOf(outcome), auth, warnings: outcome.warnings ?? [], time, wrapInfo },
    error: undefined,
  }
}

/**
 * Returns the error message for the audit log. An unexpected error is logged with a generic message, because its own
 * message could contain secrets.
 */
function errorText(error: unknown): string {
  return clientErrorOf(error)?.clientText ?? 'internal error'
}
