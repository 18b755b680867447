/** Runs the stages of `npm test` and `npm run check`, and prints their results and times. */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { cache, root } from './setup.mjs'
import { isAllowedSkip, NOT_ALLOWED } from './skips.mjs'

const CHECKS = {
  types: 'check:types',
  lint: 'check:lint',
  format: 'check:format',
  dead: 'check:dead',
}
export const CHECK_NAMES = Object.keys(CHECKS)

export const VITEST = join(root, 'node_modules/vitest/vitest.mjs')

const MAX_FAILURES_SHOWN = 20
const COSTLIEST_FILES_SHOWN = 10

const busyAtStart = busyMs()
/** One row for each run of a stage: `{ name, passed, failed, skipped, ms }`. */
const stages = []
const files = []
const failures = []

/** Times work that is not a test, such as installing. */
export async function step(name, work) {
  const start = Date.now()
  const result = await work()
  stages.push({ name, passed: 0, failed: 0, skipped: 0, ms: Date.now() - start })
  return result
}

/** Runs a static check. It counts as one test. */
export async function check(name) {
  const start = Date.now()
  const { status, output } = await execute('npm', ['run', '--silent', CHECKS[name]])
  const failed = status === 0 ? 0 : 1
  stages.push({ name, passed: 1 - failed, failed, skipped: 0, ms: Date.now() - start })
  if (failed > 0) failures.push(name)
  process.stdout.write(failed > 0 ? `${output}\nFAIL  ${name}\n` : `ok    ${name}\n`)
}

/**
 * Runs vitest projects in one pool of workers, so that no core is idle between two projects. Each project becomes a
 * stage, unless `as` names one stage for all. `args` selects files in all projects, and `only` lists each project's.
 * `wrapper` is a program that gets vitest's command line as its arguments. The run is cancelled at `stopAt`, in Unix ms.
 * Returns the result of each file.
 */
export async function suites(projects, { args = [], only, as, wrapper, stopAt } = {}) {
  if (projects.length === 0) return []
  const report = join(cache, 'reports', `${stages.length}-${as ?? projects.join('+')}.json`)
  mkdirSync(join(cache, 'reports'), { recursive: true })
  rmSync(report, { force: true })
  const vitest = [
    VITEST,
    'run',
    ...projects.map((name) => `--project=${name}`),
    '--reporter=default',
    `--reporter=${join(root, 'scripts/test-reporter.mjs')}`,
  ]
  const env = {
    ...process.env,
    PLENUM_TEST_REPORT: report,
    PLENUM_TEST_FILES: JSON.stringify(only),
    PLENUM_TEST_STOP_AT: stopAt,
  }
  const [program, ...words] = [...(wrapper ? [wrapper] : []), process.execPath, ...vitest, ...args]
  const { status } = await execute(program, words, { env, stdio: ['ignore', 'inherit', 'inherit'] })
  const { ran = [], isCleanStop } = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : {}
  const named = ran.map((file) => ({ ...file, stage: as ?? file.project }))
  files.push(...named)
  for (const name of new Set(named.map(({ stage }) => stage))) {
    const own = named.filter(({ stage }) => stage === name)
    const ms = Math.max(...own.map(({ end }) => end)) - Math.min(...own.map(({ start }) => start))
    stages.push({ name, ...countsOf(own), ms })
  }
  for (const { file, reasons } of named)
    for (const reason of new Set(reasons)) process.stdout.write(`skip  ${file}: ${reason}\n`)
  const failed = named.filter(({ failure }) => failure !== undefined)
  failures.push(...failed.map(({ stage, file, failure }) => `${stage}: ${file} > ${failure}`))
  if (failed.length === 0 && !isCleanStop && (status !== 0 || ran.length === 0)) {
    stages.push({ name: 'vitest', passed: 0, failed: 1, skipped: 0, ms: 0 })
    failures.push(`vitest exited with ${status} in ${projects.join(', ')}, although no test failed: see its output`)
    // An unhandled error may come from any of the files.
    return named.map((file) => ({ ...file, failed: 1 }))
  }
  return named
}

export function skip(name, reason) {
  const failed = isAllowedSkip(reason) ? 0 : 1
  stages.push({ name, passed: 0, failed, skipped: 1 - failed, ms: 0 })
  if (failed > 0) failures.push(`${name}: ${NOT_ALLOWED}: ${reason}`)
  process.stdout.write(`skip  ${name}: ${reason}\n`)
}

/** Prints the times, `notes`, the failures and the totals, and sets the exit status. */
export function finish(notes) {
  const seconds = (ms) => `${Math.round(ms / 1000)} s`.padStart(7)
  const summary = ({ passed, failed, skipped }) => `${passed} passed, ${failed} failed, ${skipped} skipped`
  const costliest = files.toSorted((a, b) => b.cpuMs - a.cpuMs).slice(0, COSTLIEST_FILES_SHOWN)
  const total = countsOf(stages)
  const lines = [
    ...(costliest.length === 0 ? [] : ['', 'Most CPU time:']),
    ...costliest.map(({ stage, file, cpuMs }) => `${seconds(cpuMs)}  ${file} (${stage})`),
    '',
    'Stages (they overlap):',
    ...[...new Set(stages.map(({ name }) => name))].map((name) => {
      const rows = stages.filter((row) => row.name === name)
      const stage = countsOf(rows)
      const counts = stage.passed + stage.failed + stage.skipped === 0 ? '' : `: ${summary(stage)}`
      return `${seconds(rows.reduce((sum, { ms }) => sum + ms, 0))}  ${name}${counts}`
    }),
    `${seconds(process.uptime() * 1000)}  in all, with ${seconds(busyMs() - busyAtStart).trim()} of CPU time on this machine`,
    '',
    ...notes,
    ...failures.slice(0, MAX_FAILURES_SHOWN).map((failure) => `FAIL  ${failure}`),
    summary(total),
  ]
  process.stdout.write(`${lines.join('\n')}\n`)
  process.exitCode = total.failed > 0 || total.passed + total.skipped === 0 ? 1 : 0
}

function countsOf(rows) {
  const sum = (key) => rows.reduce((total, row) => total + row[key], 0)
  return { passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') }
}

function busyMs() {
  return cpus().reduce((total, { times }) => total + times.user + times.nice + times.sys, 0)
}

export function execute(command, args, options = {}) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], ...options })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (output += chunk))
    child.on('error', (error) => resolve({ status: 1, output: error.message }))
    child.on('close', (status) => resolve({ status, output }))
  })
}
