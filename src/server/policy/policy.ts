/**
 * Types for a parsed policy. `parse.ts` creates a `Policy`, and `acl.ts` compiles it. No other code interprets policy
 * source.
 */
import type { JsonValue } from '../../base/json/json.ts'
import type { PathPattern } from './pattern.ts'
import type { PathTemplate } from './template.ts'

/** All capabilities, in Vault's internal (unsorted) order. */
export const CAPABILITIES = ['deny', 'sudo', 'read', 'list', 'update', 'delete', 'create', 'patch', 'scan'] as const
export type Capability = (typeof CAPABILITIES)[number]

/**
 * A rule's parameter constraints. Names are lower case. An empty value list means any value, and the name `*` means any
 * parameter.
 */
export interface ParameterRules {
  readonly allowed: ReadonlyMap<string, readonly JsonValue[]>
  readonly denied: ReadonlyMap<string, readonly JsonValue[]>
  readonly required: ReadonlySet<string>
}

export interface PathRule {
  readonly path: PathPattern | PathTemplate
  /**
   * The capabilities of the rule. `deny` always appears alone. A rule with an empty set grants nothing, but still
   * overrides broader rules.
   */
  readonly capabilities: ReadonlySet<Capability>
  readonly parameters: ParameterRules
  /** In seconds. 0 means no limit. */
  readonly minWrappingTtl: number
  readonly maxWrappingTtl: number
  /** The maximum number of entries in a list response, or 0 for no limit. */
  readonly paginationLimit: number
  readonly mfaMethods: ReadonlySet<string>
  /** The time after which the rule is ignored, in Unix milliseconds. `undefined` if it never expires. */
  readonly expiresAt: number | undefined
}

export interface Policy {
  readonly name: string
  readonly rules: readonly PathRule[]
  /**
   * Warnings to return to the client that writes the policy. They name the settings that this server does not enforce.
   */
  readonly warnings: readonly string[]
}

export const NO_PARAMETERS: ParameterRules = { allowed: new Map(), denied: new Map(), required: new Set() }
