import { describe, expect, it } from 'vitest'
import { explain, GROUPS } from './catalogue.ts'

const ALL = GROUPS.flatMap(({ codes }) => [...codes].map(([code, explanation]) => ({ code, ...explanation })))

describe('an explanation', () => {
  it('is given for each code, and for nothing else', () => {
    expect(explain('vault-rate-limited')?.fix).toBe('wait, or raise the quota')
    for (const none of ['ENOENT', 'hub', 'constructor', '']) expect(explain(none)).toBeUndefined()
  })

  it('has the hint as its advice when it has no other', () => {
    const { fix, hint } = explain('vault-denied') ?? {}
    expect(fix).toBe(hint?.replace('\n', '; '))
    expect(explain('vault-unreachable')?.fix).not.toBe(explain('vault-unreachable')?.hint)
  })

  it('gives advice of its own, not only "the message says it"', () => {
    const aloneWithIt = /^(?:the|its) (?:message|text|hint)\b[^,;:]*$/
    expect('the message says which').toMatch(aloneWithIt)
    expect(ALL.filter(({ fix }) => fix.length < 8 || aloneWithIt.test(fix))).toEqual([])
  })

  it('fits into one cell of a table, and a hint onto a terminal', () => {
    expect(ALL.filter(({ happened, fix }) => /[|\n]/.test(happened + fix))).toEqual([])
    expect(ALL.filter(({ hint }) => hint?.includes(']('))).toEqual([])
  })
})
