import { describe, expect, it } from 'vitest'
import { explain, GROUPS } from './catalogue.ts'

const ALL = GROUPS.flatMap(({ codes }) => [...codes.keys()].map((code) => ({ code, ...explain(code) })))

describe('an explanation', () => {
  it('exists for each code, and for nothing else', () => {
    expect(explain('vault-rate-limited')?.fix).toBe('wait, or raise the quota')
    for (const none of ['ENOENT', 'hub', 'constructor', '']) expect(explain(none)).toBeUndefined()
  })

  it('uses the hint as its fix if it has no separate fix', () => {
    const { fix, hint } = explain('vault-denied') ?? {}
    expect(fix).toBe(hint?.replace('\n', '; '))
    expect(explain('vault-unreachable')?.fix).not.toBe(explain('vault-unreachable')?.hint)
  })

  it('gives real advice instead of only pointing to the message', () => {
    const aloneWithIt = /^(?:the|its) (?:message|text|hint)\b[^,;:]*$/
    expect('the message says which').toMatch(aloneWithIt)
    expect(ALL.filter(({ fix }) => fix.length < 8 || aloneWithIt.test(fix))).toEqual([])
  })

  it('fits in one table cell, and its hint has no Markdown links', () => {
    expect(ALL.filter(({ happened, fix }) => /[|\n]/.test(happened + fix))).toEqual([])
    expect(ALL.filter(({ hint }) => hint?.includes(']('))).toEqual([])
  })
})
