import { describe, expect, it } from 'vitest'
import { matchesAny, policiesThroughRole, restrictsPolicies } from './role-policies.ts'
import { newTokenRole, type TokenRole } from './role.ts'

const role = (fields: Partial<TokenRole>): TokenRole => ({ ...newTokenRole('ci'), ...fields })
const through = (fields: Partial<TokenRole>, wanted: string[] = [], noDefaultPolicy = false): string[] =>
  policiesThroughRole(role(fields), { wanted, ofParent: ['default', 'parent'], noDefaultPolicy })

describe('policies granted through a role', () => {
  it('a role without policy lists does not restrict policies', () => {
    expect(restrictsPolicies(role({ noDefaultPolicy: true, orphan: true }))).toBe(false)
    for (const list of ['allowedPolicies', 'allowedPoliciesGlob', 'disallowedPolicies', 'disallowedPoliciesGlob']) {
      expect(restrictsPolicies(role({ [list]: ['a'] }))).toBe(true)
    }
  })

  it.each<[string, Partial<TokenRole>, string[], string[]]>([
    ['all allowed policies if none are requested', { allowedPolicies: ['a', 'b'] }, [], ['a', 'b', 'default']],
    [
      'no glob patterns if no policies are requested',
      { allowedPolicies: ['a'], allowedPoliciesGlob: ['t-*'] },
      [],
      ['a', 'default'],
    ],
    ['only default if the role allows only globs', { allowedPoliciesGlob: ['t-*'] }, [], ['default']],
    ['requested policies that are allowed', { allowedPolicies: ['a', 'b'] }, ['b'], ['b', 'default']],
    [
      'requested policies that match a glob',
      { allowedPoliciesGlob: ['t-*'] },
      ['t-1', 't-2'],
      ['default', 't-1', 't-2'],
    ],
    [
      'default on request, because it would be added anyway',
      { allowedPolicies: ['a'] },
      ['a', 'default'],
      ['a', 'default'],
    ],
    ['no default when the role disables it', { allowedPolicies: ['a'], noDefaultPolicy: true }, ['a'], ['a']],
    ['no default when it is disallowed', { disallowedPolicies: ['default'] }, ['a'], ['a']],
    ['no default when a glob disallows it', { disallowedPoliciesGlob: ['de*'] }, ['a'], ['a']],
    ['anything that is not disallowed', { disallowedPolicies: ['x'] }, ['anything'], ['anything', 'default']],
    [
      'the parent’s policies if none are requested or allowed',
      { disallowedPolicies: ['x'] },
      [],
      ['default', 'parent'],
    ],
  ])('grants %s', (_, fields, wanted, given) => expect(through(fields, wanted)).toEqual(given))

  it('omits the default policy when the caller opts out', () => {
    expect(through({ allowedPolicies: ['a'] }, ['a'], true)).toEqual(['a'])
    expect(() => through({ allowedPolicies: ['a'] }, ['a', 'default'], true)).toThrow('must be subset')
  })

  it.each<[string, Partial<TokenRole>, string[]]>([
    [
      'token policies (["default" "q"]) must be subset of the role\'s allowed policies (["a" "b" "default"]) or glob policies (["t-*"])',
      { allowedPolicies: ['a', 'b'], allowedPoliciesGlob: ['t-*'] },
      ['q'],
    ],
    ['token policy "x" is disallowed by this role', { disallowedPolicies: ['x'] }, ['a', 'x']],
    ['token policy "dev" is disallowed by this role', { disallowedPoliciesGlob: ['de*'] }, ['a', 'dev']],
    ['token policy "default" is disallowed by this role', { disallowedPolicies: ['default'] }, []],
    // A disallowed policy is rejected even if the role also allows it.
    ['token policy "a" is disallowed by this role', { allowedPolicies: ['a'], disallowedPolicies: ['a'] }, []],
  ])('rejects: %s', (text, fields, wanted) =>
    expect(() => through(fields, wanted)).toThrow(
      expect.objectContaining({ message: text, code: 'invalid-request' }) as Error,
    ),
  )

  it.each<[string, string, boolean]>([
    ['a', 'a', true],
    ['a', 'ab', false],
    ['*', '', true],
    ['*', 'anything', true],
    ['a*', 'a', true],
    ['a*', 'ba', false],
    ['*a', 'bca', true],
    ['*a', 'ab', false],
    ['a*a', 'a', false],
    ['a*a', 'aa', true],
    ['a*b*c', 'axxbyyc', true],
    ['a*b*c', 'acb', false],
    ['a*b*b', 'ab', false],
    ['a**b', 'ab', true],
    ['a.b', 'axb', false],
    ['', 'a', false],
  ])('the glob %j on %j: %s', (glob, text, fits) => expect(matchesAny([glob], text)).toBe(fits))
})
