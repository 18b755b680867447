import { expect, it } from 'vitest'
import { fingerprintKey, sensitive } from '../../base/sensitive/index.ts'
import { silent } from '../runtime/observer.ts'
import { compareValues, nameOf } from './compare.ts'
import { answerText, parseAnswer, parseQuestion, questionText } from './exchange.ts'
import { requireSameValues } from './require-same.ts'

const own = (kind, source, more = {}) => ({ kind, id: 'x', source, where: 'here', digests: { value: 'a' }, ...more })
const CHOICES = { keep: 'keep', accept: 'accept' }

it.each([
  ['a row', own('variable', 'database'), false],
  ['a variable that the files still set', own('variable', 'environment'), false],
  ['a variable that left the compose file', own('variable', 'environment', { isDropped: true }), true],
  ["the old backend's value", own('variable', 'backend'), true],
  ['a listed variable, which Airflow unsets', own('env', 'environment'), true],
  ["a service's variable that the files still set", own('env', 'environment', { service: 'till' }), false],
])('if Vault lacks a declared name, %s vanishes: %j, %s', (_, value, vanishes) => {
  const { lost } = compareValues({ values: [value], gaps: [] }, [{ ...value, digests: undefined }])
  expect(lost).toEqual(vanishes ? [value] : [])
})

it('one place with another value is a change, but a description is not', () => {
  const inVault = [{ kind: 'connection', id: 'x', digests: { value: 'a' } }]
  const described = own('connection', 'database', { digests: { value: 'a', description: 'd' } })
  const other = own('connection', 'environment', { digests: { value: 'b' } })
  expect(compareValues({ values: [described], gaps: [] }, inVault)).toMatchObject({ changed: [], same: 1 })
  expect(compareValues({ values: [described, other], gaps: [] }, inVault)).toMatchObject({ changed: [other], same: 0 })
})

it('stops for an Airflow that has run but cannot be asked, unless Vault is accepted', () => {
  const compared = (isBlocking) => compareValues({ values: [], gaps: [{ message: 'm', hint: 'h', isBlocking }] }, [])
  expect(() => requireSameValues(compared(true), CHOICES, { observer: silent })).toThrow('could not be compared')
  expect(requireSameValues(compared(true), CHOICES, { observer: silent, acceptVault: ['*'] })).toBeUndefined()
  expect(() => requireSameValues(compared(true), CHOICES, { observer: silent, acceptVault: ['x'] })).toThrow('compared')
  expect(requireSameValues(compared(false), CHOICES, { observer: silent })).toBeUndefined()
})

it("the clone's user gets no digest of Vault's, and root no value", () => {
  const key = fingerprintKey()
  const question = questionText({ key, names: [{ kind: 'env', id: 'X', digests: { value: 'of-vault' } }] })
  expect(question.reveal()).not.toContain('of-vault')
  expect(parseQuestion(question).names.map(nameOf)).toEqual(['X'])
  expect(parseQuestion(question).key.reveal()).toEqual(key.reveal())
  const value = own('variable', 'database')
  const answer = answerText({ values: [{ ...value, data: sensitive({ value: 'secret' }) }], gaps: [] })
  expect(parseAnswer(answer)).toEqual({ today: { values: [value], gaps: [] } })
  expect(parseAnswer('{"today": 1}')).toBeUndefined()
})

it('accepts only the named values, and no gap', () => {
  const [day, night] = ['day', 'night'].map((id) => ({ kind: 'variable', id }))
  const comparison = { changed: [day], lost: [night], added: [], same: 0, gaps: [] }
  const accepting =
    (...acceptVault) =>
    () =>
      requireSameValues(comparison, CHOICES, { observer: silent, acceptVault })
  expect(accepting('day')).toThrow(/^(?!.*day).*variable night/)
  expect(accepting('day', 'connection:night')).toThrow('variable night')
  expect(accepting('day', 'variable:night')).not.toThrow()
})
