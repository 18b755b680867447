import { expect, it } from 'vitest'
import { maintenanceSection, parseHeartbeat } from './heartbeat-format.ts'

/** Version 1, as stored in Vault. */
const STORED = JSON.parse(
  '{"version":1,"instance":"0b0e","host":"ops-1","isStopped":false,"intervalMs":30000,"declarations":"d1","at":1000000,"jobs":{"backup":{"at":900000,"failures":0},"renew":{"at":900000,"failures":0}}}',
)

const stateOf = (changes, now = 1_000_000, applied = 'd1') => {
  const { state, findings } = maintenanceSection(parseHeartbeat({ ...STORED, ...changes }), { applied }, now)
  return [state, ...findings.map(({ message }) => message)].join(': ')
}

it('is ok for four intervals after a heartbeat, and no longer', () => {
  expect(stateOf({}, 1_120_000)).toBe('ok')
  expect(stateOf({}, 1_120_001)).toBe('problem: the last heartbeat came from ops-1 2 minutes ago, so no job runs')
})

it.each([
  [{ at: 2_000_000 }, /^problem: .*dated in the future/],
  [{ isStopped: true }, /^problem: .*stopped/],
  [{ declarations: 'd0' }, /^problem: .*outdated plenum.yaml/],
  [{ jobs: { backup: null } }, /^not-checked: the backup job/],
  [{ jobs: { backup: { at: 0, failures: 3, error: 'disk full' } } }, /^problem: backup failed 3 times.*disk full$/],
  [{ jobs: { backup: { at: 0 } } }, /^problem: no maintenance service/],
  [{ version: 2 }, /^problem: no maintenance service/],
])('is not ok with %j', (changes, expected) => {
  expect(stateOf(changes)).toMatch(expected)
})

it.each([
  [{ isStopped: true }, 'kubectl -n jobs logs deployment/plenum'],
  [{ jobs: { backup: { at: 0, failures: 1, error: 'disk full' } } }, 'kubectl -n jobs logs deployment/plenum'],
  [{ declarations: 'kubernetes:d0' }, 'plenum monitor manifests'],
  [{ host: 'ops-1', declarations: 'd1' }, 'plenum monitor manifests'],
  [{ version: 2 }, 'plenum monitor manifests'],
])('gives advice for Kubernetes with %j', (changes, advice) => {
  const beat = parseHeartbeat({ ...STORED, host: 'jobs/plenum', declarations: 'kubernetes:d1', ...changes })
  const { findings } = maintenanceSection(beat, { applied: 'kubernetes:d1' }, 1_000_000)
  expect(findings[0]).toMatchObject({ state: 'problem', hint: expect.stringContaining(advice) })
})

it('reports a service whose digest is not the applied one', () => {
  expect(stateOf({ declarations: 'pinned:a' }, 1_000_000, 'pinned:b')).toMatch(/^problem: .*outdated/)
})
