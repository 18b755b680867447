import { expect, it } from 'vitest'
import { newerOf } from './cluster.ts'

const encoded = (text: string): string => Buffer.from(text).toString('base64')
const openbao = (value: number, cluster = 'c'): string => encoded(JSON.stringify({ cluster, value: String(value) }))
const enterprise = (local: number, replicated: number): string => encoded(`v1:c:${local}:${replicated}:mac`)

it.each([
  ['the first state seen is the newest', undefined, openbao(3), openbao(3)],
  ['states are compared as numbers, not as strings', openbao(9), openbao(10), openbao(10)],
  ['an older state, from a standby, is ignored', openbao(10), openbao(9), openbao(10)],
  ['another cluster has an independent counter', openbao(10), openbao(2, 'd'), openbao(2, 'd')],
  ['Vault Enterprise has two counters', enterprise(7, 9), enterprise(7, 10), enterprise(7, 10)],
  ['an older state of Vault Enterprise is ignored', enterprise(8, 9), enterprise(7, 9), enterprise(8, 9)],
  ['a state in an unknown format replaces the one before', openbao(10), 'else', 'else'],
])('%s', (_, held, seen, newest) => {
  expect(newerOf(held, seen)).toBe(newest)
})
