import type { LoginName } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'

/** Returns the name that a request logs in as. `undefined` if it is not a login or the auth method provides no name. */
export function loginNameOf({ mounted, open, operation, rest, data }: Exchange): LoginName | undefined {
  if (mounted === undefined || !open || operation !== 'update') return undefined
  const alias = mounted.backend.aliasOf?.(rest, data ?? {})
  return alias === undefined ? undefined : { accessor: mounted.entry.accessor, alias }
}
