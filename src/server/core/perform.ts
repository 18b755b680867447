/**
 * Executes an authorized request by calling its backend. Also issues a token after a successful login, and revokes the
 * caller's token if it has no uses left.
 */
import { type AuthBlock, invalidRequest, type LogicalResponse } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'
import { loginNameOf } from './login-name.ts'
import type { Outcome } from './reply.ts'
import type { Session } from './session.ts'

export function performRequest(exchange: Exchange): LogicalResponse | Promise<LogicalResponse> {
  const { mounted, request } = exchange
  if (mounted === undefined) throw new Error('internal error: a request passed all checks although it matches no mount')
  return mounted.backend.handle({
    id: exchange.id,
    operation: exchange.operation,
    mountPoint: mounted.entry.path,
    path: exchange.rest,
    data: exchange.data ?? (Object.create(null) as Record<string, never>),
    caller: exchange.caller,
    clientToken: request.token,
    sudo: exchange.sudo,
    remoteAddress: request.remoteAddress,
    wrapTtl: exchange.wrapTtl,
    ...(request.upload === undefined ? {} : { upload: request.upload }),
  })
}

export async function issueToken(
  exchange: Exchange,
  session: Session,
  { grant, warnings = [] }: Extract<LogicalResponse, { kind: 'grant' }>,
): Promise<Outcome> {
  const mount = exchange.mounted?.entry
  // Issue a token only on an unauthenticated path of an auth mount. A backend that approves a login anywhere else has a
  // bug (security statement S19).
  if (mount?.class !== 'auth' || !exchange.open) throw invalidRequest('this path is not a login endpoint')
  const name = loginNameOf(exchange)
  const login: { auth: AuthBlock; warnings: readonly string[] } = await session.tokens.login(grant, {
    path: exchange.path,
    mountPoint: mount.path,
    ttl: session.leaseTtl(mount),
    tokenType: mount.config.tokenType,
    ...(name === undefined ? {} : { entity: () => session.entities.of(name) }),
  })
  return { kind: 'auth', auth: login.auth, warnings: [...warnings, ...login.warnings] }
}

/**
 * Revokes the caller's token if this request was its last use. Runs before the response is sent, even an error
 * response.
 */
export async function retireSpentToken({ caller }: Exchange, session: Session): Promise<void> {
  // This request sealed the server, so the token cannot be revoked. It stays stored with no uses left, which makes it
  // unusable.
  if (session.occupancy.ended) return
  if (caller !== undefined && session.tokens.isSpent(caller)) await session.tokens.revoke(caller)
}
