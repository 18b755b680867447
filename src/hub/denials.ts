/**
 * Reads and writes the block that `plenum revoke` appends to a policy: a header line that identifies the revocation,
 * followed by deny rules. Pure.
 *
 * An active revocation is recorded only here. Before overwriting a policy, a client can check for revocations just
 * by reading that policy.
 *
 * Vault applies only the most specific rule, and `deny` wins only among rules for the same path. The deny rules
 * therefore use exact paths, or the same patterns as the rules that allow access.
 */
import * as z from 'zod'
import { REVOCATION_HEAD } from './denial-mark.ts'

export interface Denial {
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

const END = '# end of revocation'
const BLOCK = new RegExp(`\\n${REVOCATION_HEAD}(.*)\\n[^]*?^${END}$\\n?`, 'gm')
const STORED = z.object({
  version: z.literal(1),
  of: z.string(),
  isWhole: z.boolean(),
  at: z.number(),
  safeAt: z.number().optional(),
})

class DenialFormatError extends Error {
  readonly code = 'revocation-format'
}

/** Returns the revocations in a policy. @throws {Error} if a block is damaged or was written by a newer version */
export function denialsIn(policy: string | undefined): Denial[] {
  return [...(policy ?? '').matchAll(BLOCK)].map(([, head = '']) => denialFrom(head))
}

/**
 * Appends a `plenum revoke` block of deny rules to a policy. If the policy already has a block for this revocation,
 * that block is replaced and its deny rules are carried over. `patterns` use Vault's path syntax.
 */
export function withDenial(policy: string, denial: Denial, patterns: readonly string[]): string {
  const earlier = [...policy.matchAll(BLOCK)].flatMap(([block, head = '']) =>
    denialFrom(head).of === denial.of ? block.split('\n').filter((line) => line.startsWith('path ')) : [],
  )
  const added = patterns.map((one) => `path ${JSON.stringify(one)} { capabilities = ["deny"] }`)
  const rules = new Set([...earlier, ...added])
  const head = `${REVOCATION_HEAD}${JSON.stringify({ version: 1, ...denial })}`
  return [withoutDenials(policy, denial.of).trimEnd(), '', head, ...rules, END, ''].join('\n')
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

function denialFrom(head: string): Denial {
  try {
    const { of, isWhole, at, safeAt } = STORED.parse(JSON.parse(head))
    return { of, isWhole, at, safeAt }
  } catch (cause) {
    throw new DenialFormatError(
      "one of the hub's policies contains a `plenum revoke` block in an unsupported format (expected format 1)",
      {
        cause,
      },
    )
  }
}
