/**
 * Compares the access decision with a naive reference implementation that shares no code with the fast matcher. The
 * reference treats rules as strings and tries each one on every request.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Operation } from '../logical/logical.ts'
import { compileAcl } from './acl.ts'
import { parsePolicy } from './parse.ts'
import { CAPABILITIES } from './policy.ts'
import { OPERATIONS, patternText, requestPath, ruleText } from './rules.helper.ts'

interface Rule {
  readonly path: string
  readonly capabilities: readonly string[]
}

const isSegmented = (path: string): boolean => path === '+' || path.startsWith('+/') || path.includes('/+')

/** Merges rules with the same path, ignoring a leading slash. */
function merged(written: readonly Rule[]): Rule[] {
  const rules = written.map((rule) => ({ ...rule, path: rule.path.replace(/^\//, '') }))
  const paths = [...new Set(rules.map(({ path }) => path))]
  return paths.map((path) => ({
    path,
    capabilities: rules.filter((rule) => rule.path === path).flatMap(({ capabilities }) => capabilities),
  }))
}

/** Returns the rule without wildcards whose path equals `path`. */
const exact = (rules: readonly Rule[], path: string): Rule | undefined =>
  rules.find((rule) => !rule.path.endsWith('*') && !isSegmented(rule.path) && rule.path === path)

/**
 * Matches segment by segment. `+` matches exactly one segment, and the segment counts must be equal unless the pattern
 * ends in `*`.
 */
function segmentsMatch(pattern: string, path: string): boolean {
  const open = pattern.endsWith('*')
  const wanted = (open ? pattern.slice(0, -1) : pattern).split('/')
  const given = path.split('/')
  if (open ? given.length < wanted.length : given.length !== wanted.length) return false
  return wanted.every((part, index) => {
    if (part === '+') return true
    return open && index === wanted.length - 1 ? given[index]?.startsWith(part) === true : given[index] === part
  })
}

/** Returns the highest-priority rule among the longest matching prefix rule and all matching segment-wildcard rules. */
function nonExact(rules: readonly Rule[], path: string): Rule | undefined {
  const [longest] = rules
    .filter((rule) => rule.path.endsWith('*') && !isSegmented(rule.path) && path.startsWith(rule.path.slice(0, -1)))
    .toSorted((a, b) => b.path.length - a.path.length)
  const candidates = rules.filter(
    (rule) => rule === longest || (isSegmented(rule.path) && segmentsMatch(rule.path, path)),
  )
  return candidates.toSorted((a, b) => priority(b.path, a.path))[0]
}

/** Compares two patterns. The result is positive if `a` has the higher priority. */
function priority(a: string, b: string): number {
  const bare = (path: string): string => path.replace(/\*$/, '')
  const firstWildcard = (path: string): number => (isSegmented(path) ? path.indexOf('+') : bare(path).length)
  const plus = (path: string): number => (isSegmented(path) ? path.split('+').length - 1 : 0)
  return (
    firstWildcard(a) - firstWildcard(b) ||
    Number(b.endsWith('*')) - Number(a.endsWith('*')) ||
    plus(b) - plus(a) ||
    bare(a).length - bare(b).length ||
    (bare(a) > bare(b) ? 1 : -1)
  )
}

/** Returns whether the operation is allowed. The first matching rule decides, and no other rule is consulted. */
function verdict(rules: readonly Rule[], path: string, operation: Operation): boolean {
  const lists = operation === 'list' || operation === 'scan'
  const bare = path.replace(/\/$/, '')
  const rule =
    exact(rules, path) ??
    (lists ? exact(rules, bare) : undefined) ??
    nonExact(rules, path) ??
    (lists && path.endsWith('/') ? nonExact(rules, bare) : undefined)
  if (rule === undefined || rule.capabilities.includes('deny')) return false
  return rule.capabilities.includes(operation)
}

const rule: fc.Arbitrary<Rule> = fc.record({
  path: patternText,
  capabilities: fc.oneof(
    { weight: 5, arbitrary: fc.subarray([...CAPABILITIES].filter((one) => one !== 'deny')) },
    { weight: 1, arbitrary: fc.constant(['deny']) },
  ),
})
/** Generates request paths: some random, and some derived from the rules so that many requests match. */
const asked = (rules: readonly Rule[]): fc.Arbitrary<string> =>
  fc.oneof(
    requestPath,
    fc.constantFrom(...rules.map(({ path }) => path.replace(/\*$/, '').replaceAll('+', 'b'))),
    fc.constantFrom(...rules.map(({ path }) => `${path.replace(/\*$/, '').replaceAll('+', 'a')}/`)),
  )

describe('S5, S8: the access decision', () => {
  it('equals that of a naive matcher that tries every rule', async () => {
    const cases = fc
      .array(rule, { minLength: 1, maxLength: 8 })
      .chain((rules) => fc.tuple(fc.constant(rules), asked(rules)))
    let allowed = 0
    await fc.assert(
      fc.property(
        cases,
        fc.constantFrom(...OPERATIONS),
        fc.integer({ min: 0, max: 8 }),
        ([rules, path], operation, cut) => {
          // Split the rules over two policies, since a caller usually has several.
          const texts = [rules.slice(0, cut), rules.slice(cut)].map((part) =>
            part.map((one) => ruleText(one.path, one.capabilities)).join('\n'),
          )
          const acl = compileAcl(texts.map((text, index) => parsePolicy(`p${index}`, text)))
          const decision = acl.authorize({ path, operation, data: undefined, wrapTtlSeconds: undefined })
          allowed += decision.allowed ? 1 : 0
          expect(decision.allowed).toBe(verdict(merged(rules), path, operation))
        },
      ),
      { numRuns: Number(process.env['PLENUM_FUZZ_RUNS'] ?? 3000) },
    )
    expect(allowed).toBeGreaterThan(100)
  })

  it('of the naive matcher is right for a fixed example', () => {
    const rules: Rule[] = [
      { path: 'k/metadata/*', capabilities: ['list'] },
      { path: 'k/metadata/private/*', capabilities: ['deny'] },
      { path: 'k/metadata/private/granted/*', capabilities: ['list'] },
    ]
    const lists = (path: string): boolean => verdict(rules, path, 'list')
    expect(['k/', 'k/metadata/', 'k/metadata/private/', 'k/metadata/private/granted/x/'].map(lists)).toEqual([
      false,
      true,
      false,
      true,
    ])
  })
})
