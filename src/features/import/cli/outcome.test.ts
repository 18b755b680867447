import { expect, it } from 'vitest'
import type { ArrivalFinding } from '../../../core/verify/index.ts'
import { isReadBackEqual } from '../outcome.ts'
import { translationWarning } from './outcome.ts'

const proof = (count: number, translates: boolean): ArrivalFinding[] =>
  Array.from({ length: count }, (_, index) => ({
    kind: 'connection',
    id: `c${index}`,
    project: 'p',
    path: `c${index}`,
    outcome: translates ? { kind: 'equal', translatesType: true } : { kind: 'equal' },
  }))

it('warns instead of failing when Airflow changes a connection type that it reads from Vault', () => {
  expect(translationWarning(proof(3, false))).toBeUndefined()
  expect(translationWarning(proof(1, true))).toContain(' of c0: ')
  expect(translationWarning(proof(7, true))).toContain(' of c0, c1, c2, c3, c4, 2 more: ')
  expect(isReadBackEqual(proof(7, true))).toBe(true)
})
