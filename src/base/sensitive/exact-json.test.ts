import { describe, expect, it } from 'vitest'
import { canonicalJson, exactNumberText, parseExactJson } from './index.ts'

it('numbers are written as they were read', () => {
  const text = '{"a":1.0,"b":[12345678901234567890,1e3,-0],"c":"1.0","d":{"e":3}}'
  expect(JSON.stringify(parseExactJson(text))).toBe(text)
})

it('exactNumberText returns the text of a number that JavaScript would write differently', () => {
  expect(exactNumberText(parseExactJson('1.0'))).toBe('1.0')
  for (const value of [parseExactJson('1.5'), '1.0', null, { text: '1.0' }])
    expect(exactNumberText(value)).toBeUndefined()
})

describe('equal numbers have one canonical text', () => {
  it.each([
    ['1.0', '1', true],
    ['1.50', '1.5', true],
    ['1E3', '1000', true],
    ['-0.0', '0', true],
    ['1e20', '100000000000000000000', true],
    ['12345678901234567890', '12345678901234567000', false],
    ['9007199254740993', '9007199254740992', false],
    ['1e999', '1e998', false],
  ])('%s and %s: %s', (a, b, equal) => {
    expect(canonicalJson(parseExactJson(a)) === canonicalJson(parseExactJson(b))).toBe(equal)
  })
})
