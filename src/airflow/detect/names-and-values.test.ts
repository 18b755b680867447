import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { classifyName } from './index.ts'
import { ROWS } from './names-and-values.helper.ts'

/** The rows that are misclassified. */
const MISSED: readonly string[] = []
const TAKEN_FOR_SECRETS = ['PASSWORD_HASHERS', 'TOKENIZER']

function wrong(isSecret: boolean): string[] {
  const rows = ROWS.filter((row) => row.isSecret === isSecret)
  return rows
    .filter(({ name, value }) => (classifyName(name, sensitive(value)).kind === 'secret') !== isSecret)
    .map(({ name }) => name)
}

it('misses no secrets except the listed ones', () => {
  expect(wrong(true)).toEqual(MISSED)
})

it('mistakes no settings for secrets except the listed ones', () => {
  expect(wrong(false)).toEqual(TAKEN_FOR_SECRETS)
})

it('has about as many secrets as settings', () => {
  const secrets = ROWS.filter(({ isSecret }) => isSecret).length
  expect(ROWS.length).toBeGreaterThanOrEqual(300)
  expect(Math.abs(secrets / ROWS.length - 0.5)).toBeLessThan(0.05)
})
