import { expect, it } from 'vitest'
import { type LogWriters, Timeline } from './timeline.ts'

const MINUTE = 60_000

/**
 * Returns the gaps in logs that have one request per minute during their `[from, to]` ranges, given in minutes. The
 * last node took over at minute 200.
 */
function gaps(logs: Record<string, number[][]>, writers: Partial<LogWriters> = {}, since = 0, maxSilence?: number) {
  const timeline = new Timeline(maxSilence)
  for (const [log, terms] of Object.entries(logs))
    for (const [from = 0, to = 0] of terms)
      for (let at = to; at >= from; at--) timeline.add(log, { time: at * MINUTE, operation: 'read', path: 'secret/a' })
  const all = { isActiveOnly: true, activeSince: 200 * MINUTE, nodes: 3, missing: 0, ...writers }
  return timeline.gaps(all, since * MINUTE).map(({ text }) => text.replaceAll(/1970-01-01T|:00Z/g, ''))
}

it('accepts consecutive logs, and a node that was never active', () => {
  expect(gaps({ a: [[0, 199]], b: [[200, 300]] })).toEqual([])
})

it('reports a node without a log if the period includes a failover, however short the gap', () => {
  const logs = { a: [[0, 199]], b: [[200, 300]] }
  expect(gaps(logs, { missing: 1 })).toEqual([
    expect.stringMatching(/^the audit logs of 1 of the 3 nodes are missing.* before 03:20/),
  ])
  expect(gaps(logs, { missing: 1 }, 201)).toEqual([])
  expect(gaps(logs, { missing: 1, activeSince: undefined }, 201)).toHaveLength(1)
})

it("reports a stale copy of a formerly active node's log", () => {
  const logs = { a: [[0, 180]], b: [[200, 300]] }
  expect(gaps(logs)).toEqual([expect.stringContaining('from 03:00 to 03:20')])
  expect(gaps(logs, {}, 0, 30 * MINUTE)).toEqual([])
  expect(gaps({ a: [[0, 199]] })).toEqual(['the logs contain no requests since the active node took over at 03:20'])
})

it("reports a gap inside one node's log, unless every log spans it or no failover followed", () => {
  const a = [
    [0, 50],
    [70, 199],
  ]
  expect(gaps({ a, b: [[200, 300]] })).toEqual([expect.stringContaining('from 00:50 to 01:10')])
  expect(
    gaps(
      {
        a,
        b: [
          [1, 2],
          [200, 300],
        ],
      },
      { nodes: 2 },
    ),
  ).toEqual([])
  expect(
    gaps({
      a: [[0, 199]],
      b: [
        [200, 210],
        [290, 300],
      ],
    }),
  ).toEqual([])
})

it('needs no other log if the active node has been active since auditing began', () => {
  const writers = { isActiveOnly: true, activeSince: MINUTE, nodes: 3, missing: 2 }
  const timeline = new Timeline()
  timeline.add('a', { time: 3 * MINUTE, operation: 'read', path: 'secret/a' })
  expect(timeline.gaps(writers, 0)).toHaveLength(1)
  timeline.add('a', { time: 2 * MINUTE, operation: 'update', path: 'sys/audit/file' })
  expect(timeline.gaps(writers, 0)).toEqual([])
})
