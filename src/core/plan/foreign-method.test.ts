import { expect, it } from 'vitest'
import { makePlan } from './make.ts'
import type { Actual, ActualSettings, Desired } from './plan.ts'
import { OPTIONS } from './simulated-target.helper.ts'

const settings = { token_policies: ['p'] }
const METHOD: Desired = {
  kind: 'auth',
  address: 'auth:cluster',
  settings: { type: 'kubernetes' },
  isForeign: true,
}
const NEW: Desired = { kind: 'role', address: 'role:cluster/plenum-h-airflow', settings }
const OLD: ActualSettings = { kind: 'role', address: 'role:plenum-h-airflow', settings, managed: true }
const OTHER: Desired = { kind: 'role', address: 'role:plenum-h-ci', settings }
const method = (type: string, configured: boolean): Actual => {
  return { kind: 'auth', address: 'auth:cluster', settings: { type, configured }, managed: false }
}

it.each<[string, readonly Actual[], string]>([
  ['not enabled', [], 'vault auth enable -path=cluster kubernetes'],
  ['not configured', [method('kubernetes', false)], 'vault write auth/cluster/config'],
  ['of the wrong type', [method('jwt', true)], 'specify the mount of an auth method with the right type'],
])('an auth method that is %s blocks only its own roles', (_, actual, hint) => {
  const { blocked, changes } = makePlan([METHOD, NEW, OTHER], actual, OPTIONS)
  expect(blocked.map((one) => one.hint)).toEqual([expect.stringContaining(hint)])
  expect(changes.map(({ address }) => address)).toEqual([OTHER.address])
})

it("a client's old role is deleted once its new role exists", () => {
  const there = method('kubernetes', true)
  const first = makePlan([METHOD, NEW], [there, OLD], OPTIONS)
  expect(first.changes.map(({ action, address }) => [action, address])).toEqual([['create', NEW.address]])
  expect(first.unmanaged).toEqual([OLD.address])
  const made: ActualSettings = { kind: 'role', address: NEW.address, settings, managed: true }
  const next = makePlan([METHOD, NEW], [there, OLD, made], OPTIONS)
  expect(next.changes.map(({ action, address }) => [action, address])).toEqual([['delete', OLD.address]])
})
