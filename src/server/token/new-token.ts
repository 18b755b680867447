import type { TokenEntry } from '../logical/logical.ts'

/**
 * The properties of a token to create. Durations are in seconds, and a `ttl` of 0 means that the token does not expire.
 */
export interface NewToken {
  readonly type: 'service' | 'batch'
  /** `undefined` for an orphan. */
  readonly parent: TokenEntry | undefined
  readonly policies: readonly string[]
  readonly path: string
  readonly meta: Readonly<Record<string, string>> | null
  readonly displayName: string
  readonly numUses: number
  readonly ttl: number
  readonly explicitMaxTtl: number
  readonly period: number
  readonly renewable: boolean
  readonly boundCidrs: readonly string[]
  readonly entityId: string
  readonly noDefaultPolicy: boolean
  /** A token value chosen by the caller. Default: a random value. */
  readonly text?: string
}
