import { expect, it } from 'vitest'
import { type ClusterDetails, checkClusterHealth, type SeenNode, stalledProblems } from './health.ts'

const DAY = 86_400_000
const A: SeenNode = { address: 'https://a', state: 'active', leader: 'https://a' }
const B: SeenNode = { ...A, address: 'https://b', state: 'standby' }
const member = { name: 'a', address: A.address, isVoter: true, isHealthy: true, lag: 0 }
const taken = (daysAgo: number) => ({ name: 'n', place: 'p', takenAt: -daysAgo * DAY, provenAt: 0, code: 'c' })

it.each<[RegExp, SeenNode[], ClusterDetails]>([
  [/^$/, [A], { members: [member], audit: ['x', 'y'], backup: { last: taken(1), proven: taken(7) } }],
  [/^$/, [{ ...B, address: 'https://balancer' }], { members: [member] }],
  [/^error https:..b is not in the leader's member list/, [A, B], { members: [member] }],
  [/^error the cluster has no leader/, [{ ...B, leader: undefined }], {}],
  [/^error https:..a still has .* old CA$/, [{ ...A, hasOldCa: true }, B], {}],
  [
    /old CA,error https:..b has not found a leader$/,
    [
      { ...A, hasOldCa: true },
      { ...B, leader: undefined },
    ],
    {},
  ],
  [/^error .* each claim to be the leader/, [A, { ...B, state: 'active', leader: B.address }], {}],
  [/^error a is not keeping up.*900 log entries/, [A], { members: [{ ...member, isHealthy: false, lag: 900 }] }],
  [/^error a is not a voter/, [A], { members: [{ ...member, isVoter: false }] }],
  [
    /^error the restore test of backup n failed/,
    [A],
    { backup: { last: taken(0), proven: taken(3), failed: taken(0) } },
  ],
  [/^warning .* expires in 12 days/, [{ ...A, certificateExpiresAt: 12 * DAY }], {}],
  [/^warning .* one audit device/, [A], { audit: ['x'] }],
  [/^warning a root token/, [A], { rootTokens: 1 }],
  [/^warning backup n is dated in the future/, [A], { backup: { last: taken(-400), proven: taken(-400) } }],
  [
    /^warning n is missing.*no backup has passed a restore test$/,
    [A],
    { backup: { last: taken(0), provenLost: 'n is missing' } },
  ],
  [/^warning no backup has passed a restore test$/, [A], { backup: { last: taken(0) } }],
  [/^warning .* 3 days old.*passed a restore test is 9 days/, [A], { backup: { last: taken(3), proven: taken(9) } }],
])('finds %s', (expected, nodes, inside) => {
  const { errors, warnings } = checkClusterHealth(nodes, inside, 0)
  expect(
    [...errors.map(({ message }) => `error ${message}`), ...warnings.map(({ message }) => `warning ${message}`)].join(),
  ).toMatch(expected)
})

it('reports a standby as stalled only if it was behind and has not advanced', () => {
  const seen = (leader: number, standby?: number) => [
    { ...A, logIndex: leader },
    { ...B, logIndex: standby },
  ]
  expect(stalledProblems(seen(9, 5), seen(9, 5))).toHaveLength(1)
  expect(stalledProblems(seen(9, 5), seen(20, 6))).toEqual([])
  expect(stalledProblems(seen(9, 9), seen(20, 9))).toEqual([])
  expect(stalledProblems(seen(9), seen(9))).toEqual([])
})
