export { authBlock } from './auth-block.ts'
export { grantOf } from './grant.ts'
export type { NewToken } from './new-token.ts'
export {
  type OldNames,
  type OldNamesUsed,
  oldNamesUsed,
  showOldNames,
  underNewNames,
} from './old-names.ts'
export { DEFAULT, isRoot, refuseUnassignable, sanitizePolicies, withDefault } from './policies.ts'
export type { Renewal } from './renewal.ts'
export { Salt } from './salt.ts'
export {
  DEFAULT_TOKEN_SETTINGS,
  readTokenSettings,
  showTokenSettings,
  type TokenSettings,
} from './token-settings.ts'
export { TokenLeases } from './leases.ts'
export { TokenStore } from './token-store.ts'
export { calculateTtl, type LeaseTtl, type Ttl } from './ttl.ts'
export { type Wrapped, WrappingTokens } from './wrapping.ts'
