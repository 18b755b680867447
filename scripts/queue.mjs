/**
 * Decides which slow tests run next. Pure. A job is one test file in one suite: `{ suite, file, digest }`. The record
 * maps each job's key to its last run: `{ seconds, passed, commit, digest }`.
 */
import { isAllowedSkip } from './skips.mjs'
import { laneOf, SELF_CONTAINED, WORKERS } from './suites.mjs'

/** Longer batches leave workers idle less often, and shorter ones correct a wrong estimate sooner. */
const BATCH_SECONDS = 420

export const keyOf = ({ suite, file }) => `${file} (${suite})`

/** New, changed and failed files come first, then those that passed longest ago. */
export function queueOf(jobs, record) {
  return jobs
    .map((job) => {
      const { seconds = job.suite === 'containers' ? 300 : 40, passed = '', digest } = record[keyOf(job)] ?? {}
      return { ...job, seconds, passed, isUrgent: digest !== job.digest }
    })
    .toSorted((a, b) => b.isUrgent - a.isUrgent || a.passed.localeCompare(b.passed))
}

/** Returns the first job that can end in time, and those that can run with it. Empty if no job fits. */
export function nextBatch(queue, secondsLeft, workers = WORKERS) {
  const first = queue.find(({ seconds }) => seconds <= secondsLeft)
  if (first === undefined) return []
  const limit = Math.min(secondsLeft, Math.max(BATCH_SECONDS, first.seconds))
  const alike = queue.filter((job) => laneOf(job) === laneOf(first) && job.isUrgent === first.isUrgent)
  const batch = []
  for (const job of alike) if (secondsFor([...batch, job], workers) <= limit) batch.push(job)
  return batch
}

function secondsFor(batch, workers) {
  const sum = (jobs) => jobs.reduce((total, { seconds }) => total + seconds, 0)
  if (laneOf(batch[0]) !== 'containers') return Math.max(sum(batch) / workers, ...batch.map(({ seconds }) => seconds))
  const selfContained = sum(batch.filter(({ file }) => SELF_CONTAINED.includes(file)))
  return Math.max(selfContained, sum(batch) - selfContained)
}

/**
 * Returns the record after a batch. A failure replaces the digest, which makes the job urgent. A file that skipped tests
 * for lack of a program has not passed, and keeps its place.
 */
export function withResults(record, results, { commit, allowedSkips }) {
  const next = { ...record }
  for (const { job, start, end, failed, reasons } of results) {
    if (failed > 0) next[keyOf(job)] = { ...record[keyOf(job)], digest: 'failed' }
    else if (reasons.every((reason) => isAllowedSkip(reason, allowedSkips))) {
      const passed = new Date(end).toISOString().replace(/\.\d+/, '')
      next[keyOf(job)] = { seconds: Math.ceil((end - start) / 1000), passed, commit, digest: job.digest }
    }
  }
  return next
}
