/**
 * What `plenum revoke` appends to a policy: a block of rules that deny, under a line that says why. The block is the only
 * record of a revocation, so whoever may replace a policy can also see that it must not. Pure.
 *
 * Vault obeys the most specific rule alone, and `deny` wins only among rules of the same path. So a block names exact
 * paths, or repeats the very patterns that allow.
 */
import { z } from 'zod'
import { REVOCATION_HEAD } from './denial-mark.ts'

export interface Denial {
  /** What was revoked: `project:trading`, `role:ci`, `person:analyst`, `connection:broker`. */
  readonly of: string
  /** The holders of the policy have lost everything, and not only some entries. */
  readonly isWhole: boolean
  /** Unix ms, by Vault's clock. */
  readonly at: number
  /** When the last token ends that could not be revoked. Absent until the credentials have been ended. */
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

/** @throws {Error} for a block that was damaged, or written by a newer version */
export function denialsIn(policy: string | undefined): Denial[] {
  return [...(policy ?? '').matchAll(BLOCK)].map(([, head = '']) => denialFrom(head))
}

/** Takes the place of an earlier block of the same revocation, and keeps its rules. `patterns` are in Vault's own form. */
export function withDenial(policy: string, denial: Denial, patterns: readonly string[]): string {
  const earlier = [...policy.matchAll(BLOCK)].flatMap(([block, head = '']) =>
    denialFrom(head).of === denial.of ? block.split('\n').filter((line) => line.startsWith('path ')) : [],
  )
  const added = patterns.map((one) => `path ${JSON.stringify(one)} { capabilities = ["deny"] }`)
  const rules = new Set([...earlier, ...added])
  const head = `${REVOCATION_HEAD}${JSON.stringify({ version: 1, ...denial })}`
  return [withoutDenials(policy, denial.of).trimEnd(), '', head, ...rules, END, ''].join('\n')
}

/** Without the block of one revocation. Default: without all. */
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
    throw new DenialFormatError('a policy of the hub has a revocation that is not of format 1', { cause })
  }
}
