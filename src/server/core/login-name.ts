import type { LoginName } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'

/**
 * Returns the username or role ID in a login request. Returns `undefined` for other requests, or if the auth method
 * provides no name.
 */
export function loginNameOf({ mounted, open, operation, rest, data }: Exchange): LoginName | undefined {
  if (mounted === undefined || !open || operation !== 'update') return undefined
  const alias = mounted.backend.aliasOf?.(rest, data ?? {})
  return alias === undefined ? undefined : { accessor: mounted.entry.accessor, alias }
}
