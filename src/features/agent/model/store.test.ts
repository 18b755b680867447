import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { parseAgentFile } from '../../../core/credentials/agent-file.ts'
import { openStore, storeKey } from './store.ts'

const sample = (name: string) =>
  readFileSync(new URL(`../../../../test/vectors/agent/${name}`, import.meta.url), 'utf8')
/** A sample store with one cached response, which was one second old at `WRITTEN`. */
const STORE = Buffer.from(sample('store-1.base64'), 'base64')
const WRITTEN = { boot: 'first', sinceBootMs: 5000, unixMs: 1_000_000 }
const KEY = storeKey(sensitive('sample'), ['machine'])

it.each([
  ['the clock went back', { boot: 'first', sinceBootMs: 7000, unixMs: 0 }, 3000],
  ['the clock went forward', { boot: 'first', sinceBootMs: 7000, unixMs: 9e12 }, 3000],
  ['a reboot', { boot: 'second', sinceBootMs: 9000, unixMs: 1_060_000 }, 61_000],
])('computes the age after %s', (_, now, age) => {
  expect(openStore(STORE, KEY, now)).toMatchObject([{ key: 'secret/data/a', confirmedAt: now.sinceBootMs - age }])
})

it('rejects a store of unknown age, a truncated one, and one from another machine despite the key file', () => {
  expect(openStore(STORE, KEY, { ...WRITTEN, boot: 'second', unixMs: 0 })).toMatch('age is unknown')
  expect(openStore(STORE.subarray(0, 30), KEY, WRITTEN)).toMatch('damaged')
  expect(openStore(STORE, storeKey(sensitive('sample'), ['other']), WRITTEN)).toMatch('another machine')
})

it('reads agent.json only in format 1', () => {
  expect(parseAgentFile(sample('agent-1.json'))).toMatchObject({ port: 8100 })
  expect(parseAgentFile(sample('agent-1.json').replace('1', '2'))).toBeUndefined()
})
