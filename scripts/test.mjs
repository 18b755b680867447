/**
 * `npm test` runs the quick parts, which need only Node. `npm test -- all` adds the suites with real servers, Airflow, a
 * browser and containers, and `npm test -- unit lint` runs the named parts. `ci` and `due` run as many of the slow tests
 * as fit before a deadline. A part that lacks a tool is skipped, and the output names the tool.
 */
import { runInClone } from './in-clone.mjs'
import { airflow, listJobs, runJobs } from './jobs.mjs'
import { readRecord, RECORD, runQueue } from './run-queue.mjs'
import { build, checkNode } from './setup.mjs'
import { check, CHECK_NAMES, finish, step, suites } from './stages.mjs'
import { isCore, isQueued, MAIN, partOf, SUITES } from './suites.mjs'

const QUICK = [...CHECK_NAMES, 'unit', 'main']
/** `main` is a subset of `integration`. */
const ALL = [...CHECK_NAMES, 'unit', ...SUITES, 'containers']
const GROUPS = { all: ALL, ci: [...QUICK, 'ci'] }
const PARTS = ['all', 'ci', 'due', ...ALL, 'main']

const MINUTES = { ci: 32, due: 40 }
/** How long CI waits for a batch that takes longer than its record says. */
const GRACE_MINUTES = 4

const asked = process.argv.slice(2)
const unknown = asked.filter((part) => !PARTS.includes(part))
if (unknown.length > 0) refuse(`Unknown part: ${unknown.join(', ')}. Valid parts: ${PARTS.join(', ')}`)
const timed = asked.find((part) => part in MINUTES)
if (timed && asked.length > 1) refuse(`${timed} cannot be combined with other parts`)
const minutes = Number(process.env.PLENUM_TEST_MINUTES ?? MINUTES[timed])
if (timed && !(minutes > 0)) refuse('Invalid PLENUM_TEST_MINUTES: expected a number above 0')
const deadline = Date.now() - Number(process.env.PLENUM_TEST_SECONDS_USED ?? 0) * 1000 + minutes * 60_000
const wanted = new Set(asked.length > 0 ? asked.flatMap((part) => GROUPS[part] ?? part) : QUICK)

checkNode()
// A damaged record should not cost minutes of set-up first.
if (timed) readRecord()
if (timed === 'due' && process.env.PLENUM_TEST_RECORD === undefined)
  process.exit(await runInClone(['scripts/test.mjs', 'due'], { PLENUM_TEST_RECORD: RECORD }))

await step('dependencies and build', build)
await Promise.all(CHECK_NAMES.filter((name) => wanted.has(name)).map(check))

// Many suites use Airflow if it is there. It comes first, so that a fresh clone skips nothing that a second run would test.
const noAirflow = timed || SUITES.some((part) => wanted.has(part)) ? await airflow() : undefined
if (noAirflow !== undefined) process.stdout.write(`Tests that need Airflow or hvac are skipped: ${noAirflow}\n`)

if (wanted.has('unit')) await suites(['unit'])
if (wanted.has('main')) await suites(['integration'], { args: MAIN, as: 'main' })
const jobs = [...wanted].every((part) => QUICK.includes(part)) ? [] : listJobs()
finish(await (timed ? runUntilDeadline() : runParts()))

async function runUntilDeadline() {
  // `due` stops nothing, so a test that hangs fails there by its own timeout.
  if (timed === 'due') return runQueue(jobs.filter(isQueued), { deadline })
  await runJobs(jobs.filter(isCore), { as: 'core' })
  return runQueue(jobs.filter(isQueued), { deadline, stopAt: deadline + GRACE_MINUTES * 60_000 })
}

async function runParts() {
  await runJobs(jobs.filter((job) => wanted.has(partOf(job))))
  const leftOut = ALL.filter((part) => !wanted.has(part))
  return leftOut.length === 0 ? [] : [`Left out: ${leftOut.join(', ')}. \`npm test -- all\` runs them.`]
}

function refuse(message) {
  process.stderr.write(`${message}\n`)
  process.exit(2)
}
