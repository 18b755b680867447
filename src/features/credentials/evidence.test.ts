import { expect, it } from 'vitest'
import { auditLogGap, processGap } from './evidence.ts'

function gap({ since = 1, isWhole = true, from = '127.0.0.1', oldUsed = 20, isNewUsed = true }) {
  const uses = new Map([['old', { last: oldUsed, addresses: new Set([from]) }]])
  if (isNewUsed) uses.set('new', { last: 30, addresses: new Set([from]) })
  return auditLogGap(
    { since, until: 40, isWhole, of: (_, metadata) => uses.get(metadata?.['serial'] ?? '') },
    { role: 'airflow', old: { createdAt: 10, metadata: { serial: 'old' } }, current: { metadata: { serial: 'new' } } },
    ['127.0.0.1'],
  )
}

it('finds no gap if a complete log shows only this machine, and the new secret ID was used last', () => {
  expect(gap({})).toBeUndefined()
})

it.each([
  [{ since: 11 }, 'whole time since the old secret ID was issued'],
  [{ isWhole: false }, 'whole time since the old secret ID was issued'],
  [{ from: '192.0.2.7' }, 'a client at 192.0.2.7 used the old secret ID'],
  [{ isNewUsed: false }, 'has not been used yet'],
  [{ oldUsed: 31 }, 'used more recently'],
])('keeps the old secret ID for %j', (facts, why) => {
  expect(gap(facts)).toContain(why)
})

it('does not count a restart as evidence if Airflow reads a copy of the folder', () => {
  expect(processGap([{ pid: 7, startedAt: 2, reads: () => false }], 'folder', 1)).toContain('no Airflow process')
})
