/** Works through the queue of slow tests until a deadline, and keeps their record in `test/last-run.json`. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runJobs } from './jobs.mjs'
import { keyOf, nextBatch, queueOf, withResults } from './queue.mjs'
import { root, run } from './setup.mjs'

/** In the temporary clone of `npm test -- due`, this is the record of the original checkout. */
export const RECORD = process.env.PLENUM_TEST_RECORD ?? join(root, 'test/last-run.json')

const OVERDUE_COMMITS = 200
const MAX_NAMED = 20

const git = (...args) => run('git', args).stdout.trim()

/**
 * Starts no batch that should end after `deadline`, and stops one that still runs at `stopAt` (both in Unix ms).
 * Returns the lines that describe what is left.
 */
export async function runQueue(jobs, { deadline, stopAt }) {
  const commit = git('rev-parse', '--short=8', 'HEAD')
  const allowedSkips = readFileSync(join(root, '.ci/allowed-skips'), 'utf8')
  const unfinished = []
  let queue = queueOf(jobs, readRecord())
  for (;;) {
    const batch = nextBatch(queue, (deadline - Date.now()) / 1000)
    if (batch.length === 0) break
    process.stdout.write(`Running ${batch.length} of the ${queue.length} files in the queue\n`)
    const results = await runJobs(batch, { stopAt })
    writeRecord(withResults(readRecord(), results, { commit, allowedSkips }), jobs)
    unfinished.push(...batch.filter((job) => !results.some((result) => result.job === job)))
    queue = queue.filter((job) => !batch.includes(job))
  }
  const waiting = queueOf(jobs, readRecord())
  const overdueBefore = Date.parse(git('log', '-1', `--skip=${OVERDUE_COMMITS}`, '--format=%cI'))
  const urgent = waiting.filter(({ isUrgent }) => isUrgent)
  const overdue = waiting.filter(({ isUrgent, passed }) => !isUrgent && Date.parse(passed) < overdueBefore)
  const deferred = queue.length + unfinished.length
  return [
    ...warning('were stopped at the deadline, or could not start', unfinished),
    ...warning('are new, changed or failing, and have not passed since', urgent),
    ...warning(`have not passed in the last ${OVERDUE_COMMITS} commits`, overdue),
    ...(deferred === jobs.length ? [] : ['Updated test/last-run.json. Commit it, so that the queue advances.']),
    `Deferred: ${deferred} of the ${jobs.length} files in the queue.`,
    ...(deferred === 0 ? [] : ['They are not counted below. `.ci/run due` or `npm test -- due` runs them.']),
  ]
}

function warning(text, jobs) {
  if (jobs.length === 0) return []
  const more = jobs.length > MAX_NAMED ? [`and ${jobs.length - MAX_NAMED} more`] : []
  return [
    `Warning: these files ${text}:`,
    ...[...jobs.slice(0, MAX_NAMED).map(keyOf), ...more].map((one) => `  ${one}`),
  ]
}

/** Exits if the record is unreadable. */
export function readRecord() {
  try {
    return existsSync(RECORD) ? JSON.parse(readFileSync(RECORD, 'utf8')) : {}
  } catch (error) {
    process.stderr.write(`Cannot read ${RECORD}: ${error.message}\nAfter a merge conflict, keep either version.\n`)
    process.exit(1)
  }
}

/** Writes one line for each job that still exists, so that git can merge two records. */
function writeRecord(record, jobs) {
  const keys = jobs.map(keyOf).filter((key) => key in record)
  const lines = keys.sort().map((key) => `  ${JSON.stringify(key)}: ${JSON.stringify(record[key])}`)
  writeFileSync(`${RECORD}.${process.pid}`, `{\n${lines.join(',\n')}\n}\n`)
  renameSync(`${RECORD}.${process.pid}`, RECORD)
}
