/**
 * Parses policy source into a `Policy`.
 *
 * Invariant: parsing either returns a complete policy or throws `PolicySyntaxError`. Clients see the error's message
 * after `failed to parse policy: `.
 *
 * This parser is stricter than OpenBao's in two ambiguous cases. It rejects a duplicate key in one rule, whereas
 * OpenBao keeps one of the two keys. It also rejects a `path` block without a path.
 */
import { byteLength } from '../../base/json/byte-length.ts'
import {
  HclSyntaxError,
  parseSyntax,
  type Position,
  type SyntaxEntry,
  type SyntaxNode,
  type SyntaxObject,
} from '../hcl/index.ts'
import { parsePattern, type PathPattern, PathPatternError } from './pattern.ts'
import type { PathRule, Policy } from './policy.ts'
import { parseRuleBody, quote, unknownKey } from './rule-body.ts'
import { MAX_POLICY_BYTES, PolicySyntaxError } from './syntax-error.ts'
import { parseTemplate, type PathTemplate, TemplateError } from './template.ts'

/** @throws {PolicySyntaxError} with line and column */
export function parsePolicy(name: string, source: string): Policy {
  const rules: PathRule[] = []
  const warnings: string[] = []
  for (const entry of parseDocument(source).entries) {
    if (entry.key === 'name') continue
    if (entry.key !== 'path') throw unknownKey('', entry)
    for (const { key, at, value } of entriesOf(
      entry.value,
      'path requires a label and a block, as in path "secret/*" { … }',
    )) {
      const path = parseRulePath(key, at)
      for (const block of blocksOf(value, `path ${quote(key)}: expected a block`)) {
        const { rule, ignored } = parseRuleBody(key, block)
        rules.push({ path, ...rule })
        warnings.push(
          ...ignored.map((what) => `path ${quote(key)}: ${what} is accepted but not enforced by this server`),
        )
      }
    }
  }
  return { name, rules, warnings }
}

/**
 * Trims and lower-cases a policy name, so ` Admin` becomes `admin` (security statement S3). Policies are stored and
 * looked up under the normalized name.
 */
export function normalizePolicyName(name: string): string {
  return name.trim().toLowerCase()
}

function parseDocument(source: string): SyntaxObject {
  const start: Position = { line: 1, column: 1 }
  if (byteLength(source) > MAX_POLICY_BYTES) {
    throw new PolicySyntaxError(
      `the policy is larger than ${MAX_POLICY_BYTES} bytes: split it into smaller policies`,
      start,
    )
  }
  try {
    return parseSyntax(source)
  } catch (cause) {
    if (cause instanceof HclSyntaxError) throw new PolicySyntaxError(cause.message, cause, { cause })
    throw cause
  }
}

function parseRulePath(path: string, at: Position): PathPattern | PathTemplate {
  try {
    const template = parseTemplate(path)
    if (template === undefined) return parsePattern(path)
    // Validate the templated path by filling in a sample value. One sample is enough, because real values are never
    // empty and never contain wildcards.
    parsePattern(template.parts.map((part) => ('literal' in part ? part.literal : 'x')).join(''))
    return template
  } catch (error) {
    if (error instanceof TemplateError) throw new PolicySyntaxError(error.message, at)
    if (error instanceof PathPatternError) throw new PolicySyntaxError(`path ${quote(path)}: ${error.message}`, at)
    throw error
  }
}

function entriesOf(node: SyntaxNode, message: string): readonly SyntaxEntry[] {
  return blocksOf(node, message).flatMap((block) => block.entries)
}

/** Returns a block, or a list of blocks, as an array. Throws `message` for anything else. */
function blocksOf(node: SyntaxNode, message: string): readonly SyntaxObject[] {
  const nodes = node.kind === 'list' ? node.items : [node]
  return nodes.map((block) => {
    if (block.kind !== 'object') throw new PolicySyntaxError(message, block.at)
    return block
  })
}
