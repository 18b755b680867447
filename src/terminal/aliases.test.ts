import { expect, it } from 'vitest'
import { MESSAGE, withAliases } from './aliases.ts'

it('adds an alias only at the listed position, and leaves the original unchanged', () => {
  const value = { text: 'a', findings: [{ text: 'b', extra: { text: 'c' } }] }
  expect(withAliases(value, { findings: MESSAGE })).toEqual({
    text: 'a',
    findings: [{ text: 'b', message: 'b', extra: { text: 'c' } }],
  })
  expect(value.findings[0]).not.toHaveProperty('message')
})

it('keeps null and does not add missing fields', () => {
  const value: { fix: null; absent?: string; trouble: { text: string } | null } = { fix: null, trouble: null }
  const aliased = withAliases(value, { fix: 'hint', absent: 'other', trouble: MESSAGE })
  expect(aliased).toStrictEqual({ fix: null, hint: null, trouble: null })
})

it('formats a time as an ISO string if its alias ends in At', () => {
  expect(withAliases({ ends: 0 }, { ends: 'expiresAt' })).toEqual({ ends: 0, expiresAt: '1970-01-01T00:00:00.000Z' })
})
