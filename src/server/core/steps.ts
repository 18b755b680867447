/** The pipeline steps that can reject a request, one function each. `pipeline.ts` defines their order. */
import { LogicalError, permissionDenied, type TokenEntry } from '../logical/index.ts'
import { cidrsAllow } from '../logical/cidr.ts'
import { boundedPageFields } from '../logical/paging.ts'
import type { Acl } from '../policy/index.ts'
import type { Exchange } from './exchange.ts'
import type { Session } from './session.ts'

export function findMount(exchange: Exchange, session: Session): void {
  const found = session.mounts.route(exchange.path)
  if (found === undefined) return
  exchange.mounted = found.mounted
  exchange.rest = found.rest
  exchange.open = found.mounted.backend.isUnauthenticated(found.rest)
}

/**
 * Authenticates the request. Missing, unknown, expired and revoked tokens all get the same error. A valid token is
 * denied if it is used from a disallowed network.
 */
export function authenticate(exchange: Exchange, session: Session): void {
  // Unauthenticated paths ignore the token, so that a stale token cannot make a login fail.
  if (exchange.open) return
  const { token, remoteAddress } = exchange.request
  const caller = token === '' ? undefined : session.tokens.lookup(token)
  if (caller === undefined) throw badToken()
  if (caller.boundCidrs.length > 0 && !cidrsAllow(caller.boundCidrs, remoteAddress)) throw permissionDenied()
  exchange.caller = caller
}

export function consumeUse(exchange: Exchange, session: Session): Promise<void> | undefined {
  const { caller } = exchange
  // Most tokens have no use limit, so there is nothing to count. Return synchronously for them, to avoid the cost of an
  // `await`.
  return caller === undefined || caller.numUses === 0 ? undefined : spendUse(caller, exchange, session)
}

async function spendUse(caller: TokenEntry, exchange: Exchange, session: Session): Promise<void> {
  const left = await session.tokens.useOnce(caller)
  if (left === undefined) throw badToken()
  exchange.caller = left
}

/** Treats a write as a `create` for the policy check if the backend reports that the target does not exist. */
export function decideCreateOrUpdate(exchange: Exchange): void {
  const { mounted, caller, rest } = exchange
  if (exchange.operation !== 'update' || mounted === undefined || caller === undefined) return
  if (mounted.backend.exists(rest, caller) === false) exchange.operation = 'create'
}

/**
 * Compiles a token's policies into an ACL. Templates in the policies are filled in from the token's identity entity.
 */
export function aclOf(token: TokenEntry, { policies, entities }: Pick<Session, 'policies' | 'entities'>): Acl {
  return policies.acl(token.policies, () => entities.byId(token.entityId))
}

export function authorize(exchange: Exchange, session: Session): void {
  const { caller, mounted } = exchange
  if (exchange.open) return
  if (caller === undefined) throw permissionDenied()
  const decision = aclOf(caller, session).authorize({
    path: exchange.path,
    operation: exchange.operation,
    data: exchange.data,
    wrapTtlSeconds: exchange.wrapTtl,
  })
  if (!decision.allowed) throw permissionDenied()
  const { operation } = exchange
  if (!decision.sudo && mounted?.backend.needsSudo(exchange.rest) === true) throw permissionDenied()
  if (decision.paginationLimit > 0 && (operation === 'list' || operation === 'scan')) {
    const bounded = boundedPageFields(exchange.data, decision.paginationLimit)
    if (bounded === undefined) throw permissionDenied()
    exchange.data = bounded
  }
  exchange.sudo = decision.sudo
  exchange.grantedBy = decision.grantedBy
}

export function requireMount({ mounted, path }: Exchange): void {
  if (mounted === undefined) {
    throw new LogicalError('unsupported-path', `no handler for route "${path}". route entry not found.`, 'bare')
  }
}

/**
 * Builds the error that Vault 1.16 returns for an invalid token. Some clients look for "permission denied" and others
 * for "invalid token", so the message contains both.
 */
function badToken(): LogicalError {
  return new LogicalError(
    'permission-denied',
    '2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n',
    'bare',
  )
}
