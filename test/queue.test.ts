import { expect, it } from 'vitest'
import { keyOf, nextBatch, queueOf, withResults } from '../scripts/queue.mjs'
import { SELF_CONTAINED } from '../scripts/suites.mjs'

const job = (file, suite = 'integration') => ({ file, suite, digest: 'now' })
const waiting = (file, seconds, suite = 'integration', isUrgent = false) => ({ file, suite, seconds, isUrgent })
const lastRun = (year, digest = 'now') => ({ seconds: 10, passed: `${year}-01-01T00:00:00Z`, commit: 'old', digest })
const files = (jobs) => jobs.map(({ file }) => file)
const RUN = { commit: 'new', allowedSkips: 'does not apply' }
const result = (one, more = {}, end = Date.parse('2026-06-01')) => ({
  job: one,
  start: end - 100_000,
  end,
  failed: 0,
  reasons: [],
  ...more,
})

it('puts new and changed files first, then those that have waited longest', () => {
  const record = {
    'recent (integration)': lastRun(2024),
    'old (integration)': lastRun(2020),
    'changed (integration)': lastRun(2025, 'before'),
    'new (vault)': lastRun(2025),
  }
  const jobs = ['recent', 'old', 'changed', 'new'].map((file) => job(file))
  expect(files(queueOf(jobs, record))).toEqual(['new', 'changed', 'old', 'recent'])
})

it('starts only what can end in time', () => {
  const queue = [waiting('long', 900), ...['a', 'b', 'c'].map((file) => waiting(file, 80)), waiting('short', 10)]
  expect(files(nextBatch(queue, 100, 2))).toEqual(['a', 'b', 'short'])
  expect(files(nextBatch(queue, 900, 1))).toEqual(['long'])
  expect(nextBatch(queue, 9, 2)).toEqual([])
  expect(nextBatch(queue, -60, 2)).toEqual([])
})

it('gives no time to an unchanged file while a changed one waits in another lane', () => {
  const queue = [waiting('a', 10, 'vault', true), waiting('b', 10, 'containers', true), waiting('c', 10, 'vault')]
  expect(files(nextBatch(queue, 100, 4))).toEqual(['a'])
})

it('lets compose tests take turns, next to one self-contained test', () => {
  const queue = ['a', 'b', ...SELF_CONTAINED].map((file) => waiting(file, 80, 'containers'))
  expect(files(nextBatch(queue, 100, 4))).toEqual(['a', SELF_CONTAINED[0]])
})

it.each([
  ['passed', {}, 'new', ['old', 'recent', 'ran']],
  ['skipped what does not apply', { reasons: ['does not apply here'] }, 'new', ['old', 'recent', 'ran']],
  ['lacked a program', { reasons: ['needs Docker'] }, 'old', ['old', 'ran', 'recent']],
  ['failed', { failed: 1 }, 'old', ['ran', 'old', 'recent']],
])('records a file that %s', (_, outcome, commit, order) => {
  const jobs = ['old', 'ran', 'recent'].map((file) => job(file))
  const before = Object.fromEntries(jobs.map((one, at) => [keyOf(one), lastRun(2020 + at)]))
  const after = withResults(before, [result(jobs[1], outcome)], RUN)
  expect(after['ran (integration)'].commit).toBe(commit)
  expect(files(queueOf(jobs, after))).toEqual(order)
})

it('reaches every file again and again, although each run has time for only one batch', () => {
  const jobs = Array.from({ length: 60 }, (_, n) => job(`file-${n}`, ['vault', 'containers', 'connections'][n % 3]))
  let record = {}
  for (let day = 1; day <= 60; day += 1) {
    const results = nextBatch(queueOf(jobs, record), 300, 4).map((one) => result(one, {}, day * 86_400_000))
    record = withResults(record, results, { ...RUN, commit: day })
  }
  expect(Math.min(...jobs.map((one) => record[keyOf(one)].commit))).toBeGreaterThan(45)
})
