/**
 * Response wrapping: stores the response under a wrapping token and returns only that token.
 *
 * Invariant: if the client requests wrapping, every response is wrapped except errors and empty responses (204, an
 * empty 404). The request has been fully executed before its response is wrapped.
 */
import { stringField } from '../logical/fields.ts'
import { badWrappingToken, invalidRequest } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'
import { isEmptyReply, type Outcome, replyTo } from './reply.ts'
import type { Session } from './session.ts'
import { parseDurationSeconds } from '../../base/text/duration.ts'

/**
 * Parses the wrap TTL header into seconds, rounded up. Returns 0 if the header is empty.
 * @throws {LogicalError} 400, with a message that does not include the header value
 */
export function parseWrapTtl(header: string): number {
  const text = header.trim()
  if (text === '') return 0
  const refuse = (why: string): never => {
    throw invalidRequest(`error parsing X-Vault-Wrap-TTL header: ${why}`)
  }
  const seconds = parseDurationSeconds(text.replace(/^[+-]/, '')) ?? refuse('invalid duration')
  return text.startsWith('-') && seconds > 0 ? refuse('requested wrap ttl cannot be negative') : Math.ceil(seconds)
}

const OPENS_WRAPPING = /^sys\/wrapping\/(?:unwrap|rewrap)$/

/**
 * Validates the wrapping token before the request is authenticated. A client may authenticate with the wrapping token
 * itself. If that token was already used, validating it first gives the client a specific error instead of a generic
 * 403.
 */
export function checkWrappingToken({ path, data, request }: Exchange, session: Session): void {
  if (!OPENS_WRAPPING.test(path)) return
  const given = stringField(data ?? {}, 'token') ?? ''
  if (session.wrapping.find(given === '' ? request.token : given) === undefined) throw badWrappingToken()
}

export async function wrapOutcome(exchange: Exchange, session: Session, outcome: Outcome): Promise<Outcome> {
  // A rewrap response is already wrapped.
  if (outcome.kind === 'wrapped') return outcome
  if (outcome.kind === 'stream') throw invalidRequest('this response is too large to be wrapped')
  // On unauthenticated paths, wrap only login responses. Wrapped responses are stored, so anonymous clients could
  // otherwise fill the store.
  if (exchange.open && outcome.kind !== 'auth')
    throw invalidRequest(
      'responses from this unauthenticated endpoint cannot be wrapped: remove the X-Vault-Wrap-TTL header',
    )
  const reply = replyTo(outcome, contextOf(exchange, session))
  if (reply.body === undefined || isEmptyReply(reply)) return outcome
  const { status, body } = reply
  const answer = { status, body, creationPath: exchange.path, creationTtl: exchange.wrapTtl }
  const info = await session.wrapping.wrap(answer, accessorInside(outcome, exchange))
  return { kind: 'wrapped', info }
}

/**
 * Returns the accessor of the token or secret ID inside the wrapped response. With the accessor, that credential can be
 * revoked without unwrapping the response.
 */
function accessorInside(outcome: Outcome, { mounted }: Exchange): string {
  if (outcome.kind === 'auth') return outcome.auth.accessor
  if (outcome.kind !== 'data' || mounted?.entry.type !== 'approle') return ''
  return stringField(outcome.data, 'secret_id_accessor') ?? ''
}

/** Returns the request details needed to build the response envelope. */
export function contextOf(
  { id, path, operation, mounted }: Exchange,
  { leaseTtl }: Pick<Session, 'leaseTtl'>,
): Parameters<typeof replyTo>[1] {
  const mount = mounted?.entry
  const defaultLeaseTtl = mount === undefined ? 0 : leaseTtl(mount).default
  return { id, path, operation, mountType: mount?.type ?? '', defaultLeaseTtl }
}
