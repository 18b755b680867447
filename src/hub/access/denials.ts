/**
 * Reads and writes the block that `plenum revoke` appends to a policy: a header line that identifies the revocation,
 * followed by deny rules. Pure. The web UI runs this code, so it cannot use zod.
 *
 * Vault applies only the most specific rule, and `deny` wins only among rules for the same path. The deny rules
 * therefore use exact paths, or the same patterns as the rules that allow access.
 */
import { plenum } from '../../base/findings/command-line.ts'

export interface Denial {
  /** Random, and new each time the block is written. Missing if a script or an earlier release wrote the block. */
  readonly id?: string | undefined
  /** What was revoked: `project:trading`, `role:ci`, `person:analyst`, `connection:broker`. */
  readonly of: string
  /** True if all access through this policy was revoked. False if only the access to some entries was revoked. */
  readonly isWhole: boolean
  /** The time of the revocation in Unix ms, according to Vault's clock. */
  readonly at: number
  /**
   * Some tokens cannot be revoked, and stay valid until they expire. This is the time by which they will all have
   * expired. It is set once the credentials have been revoked.
   */
  readonly safeAt?: number | undefined
}

export const REVOCATION_HEAD = '# revoked by plenum: '
const END = '# end of revocation'
const BLOCK = new RegExp(`\\n${REVOCATION_HEAD}(.*)\\n[^]*?^${END}$\\n?`, 'gm')
const RULE = /^path ("(?:[^"\\\t\r\n]|\\["\\bfnrt]|\\u[\da-f]{4})*") \{/gm

class DenialFormatError extends Error {
  readonly code = 'revocation-format'
}

export function hasDenial(policy: string | undefined): boolean {
  return policy?.includes(`\n${REVOCATION_HEAD}`) === true
}

/** Returns the revocations in a policy. @throws {Error} if a block is damaged or was written by a newer version */
export function denialsIn(policy: string | undefined): Denial[] {
  return [...(policy ?? '').matchAll(BLOCK)].map(([, head = '']) => denialFrom(head))
}

/** Returns the patterns that the policy denies for one revocation. */
export function deniedPatterns(policy: string, of: string): string[] {
  return patternsIn(rulesOf(policy, of).join('\n'))
}

/** Returns false for a template, and for a pattern that Vault rejects or that would not end at its closing quote. */
export function isPlainPattern(pattern: string): boolean {
  return !/\{\{|\$\{|\+\*/.test(pattern)
}

/**
 * Appends a `plenum revoke` block of deny rules to a policy. If the policy already has a block for this revocation,
 * that block is replaced and its deny rules are carried over. `patterns` use Vault's path syntax.
 */
export function withDenial(policy: string, denial: Denial, patterns: readonly string[]): string {
  const { id, of, isWhole, at, safeAt } = denial
  // An apply may have added rules to the policy since `patterns` were chosen.
  const granted = isWhole ? patternsIn(withoutDenials(policy)) : []
  const added = [...patterns, ...granted].map((one) => `path ${JSON.stringify(one)} { capabilities = ["deny"] }`)
  const rules = new Set([...rulesOf(policy, of), ...added])
  const head = `${REVOCATION_HEAD}${JSON.stringify({ version: 1, id, of, isWhole, at, safeAt })}`
  return [withoutDenials(policy, of).trimEnd(), '', head, ...rules, END, ''].join('\n')
}

/**
 * Removes revocation blocks from a policy. `of` selects one revocation, such as `role:ci`. If `of` is omitted, all
 * blocks are removed.
 */
export function withoutDenials(policy: string, of?: string): string {
  return policy.replaceAll(BLOCK, (block, head: string) =>
    of === undefined || denialFrom(head).of === of ? '' : block,
  )
}

export function parseDenial({ id, of, isWhole, at, safeAt }: Readonly<Record<string, unknown>>): Denial | undefined {
  if (typeof of !== 'string' || typeof isWhole !== 'boolean' || !isTime(at)) return undefined
  if ((id !== undefined && typeof id !== 'string') || (safeAt !== undefined && !isTime(safeAt))) return undefined
  return { id, of, isWhole, at, safeAt }
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value) <= 8e15
}

function rulesOf(policy: string, of: string): string[] {
  return [...policy.matchAll(BLOCK)].flatMap(([block, head = '']) =>
    denialFrom(head).of === of ? block.split('\n').filter((line) => line.startsWith('path ')) : [],
  )
}

function patternsIn(rules: string): string[] {
  return [...rules.matchAll(RULE)].map(([, quoted = '']) => JSON.parse(quoted) as string).filter(isPlainPattern)
}

function denialFrom(head: string): Denial {
  const message = `one of the hub's policies contains a ${plenum('revoke')} block in an unsupported format (expected format 1)`
  let stored: Record<string, unknown> | null
  try {
    stored = JSON.parse(head) as typeof stored
  } catch (cause) {
    throw new DenialFormatError(message, { cause })
  }
  const denial = stored?.['version'] === 1 ? parseDenial(stored) : undefined
  if (denial === undefined) throw new DenialFormatError(message)
  return denial
}
