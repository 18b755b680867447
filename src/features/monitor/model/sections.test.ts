import { expect, it } from 'vitest'
import { notChecked, problem } from '../../../core/health/outcome.ts'
import { sectionsOf } from './sections.ts'

const notOk = (check, finding, ...ofDrift) =>
  sectionsOf(
    new Map([
      ['drift', { findings: ofDrift }],
      [check, { findings: [finding] }],
    ]),
    0,
  ).flatMap(({ name, state }) => (state === 'ok' ? [] : `${name}: ${state}`))

it.each(['unfinished', 'revocations', 'revoked-values'])('lets %s change drift only with a problem', (check) => {
  expect(notOk(check, notChecked('denied'))).toEqual(['credentials: not-checked'])
  expect(notOk(check, problem('found'))).toEqual(['drift: problem'])
})

it('marks only drift as not checked if the comparison itself was incomplete', () => {
  expect(notOk('revoked-values', notChecked('revoked values'), notChecked('values'))).toEqual(['drift: not-checked'])
})
