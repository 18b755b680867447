import { expect, it } from 'vitest'
import { describeLastUse } from './uses.ts'

const at = (hour: number): number => Date.UTC(2026, 0, 1, hour)

it.each([
  [{}, undefined, 'no use found in the audit logs'],
  [
    { since: undefined, until: 0, isWhole: false },
    undefined,
    'last use unknown: no audit log is available (pass --audit-log)',
  ],
  [{ isWhole: false }, undefined, "last use unknown: pass each node's --audit-log"],
  [{ until: at(6) }, undefined, 'last use unknown: the audit logs end at 2026-01-01T06:00Z'],
  [{ since: at(3) }, undefined, 'no use found since 2026-01-01T03:00Z, where the audit logs begin'],
  [{}, at(4), 'last used 2026-01-01T04:00Z'],
  [{ until: at(6) }, at(4), 'last used 2026-01-01T04:00Z or later: the audit logs end at 2026-01-01T06:00Z'],
  [{ isWhole: false }, at(4), 'last used 2026-01-01T04:00Z or later: the audit logs are incomplete'],
])('claims no more than logs with %j show', (logs, last, text) => {
  const of = () => (last === undefined ? undefined : { last, addresses: new Set<string>() })
  const uses = { since: at(1), until: at(12), isWhole: true, of, ...logs }
  expect(describeLastUse(uses, 'ci', { metadata: {}, createdAt: at(2) }, at(12))).toBe(text)
})
