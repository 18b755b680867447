/** Lists and runs jobs: test files, each in one suite. Installs what a job needs, or skips its suite with the reason. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { findChromium, NO_CHROMIUM } from './chromium.mjs'
import { installDrivers, installOpenBao, installPythonTools, makePythonEnvironments } from './python.mjs'
import { root, run } from './setup.mjs'
import { execute, skip, step, suites, VITEST } from './stages.mjs'
import { laneOf, SELF_CONTAINED } from './suites.mjs'
import { installVault } from './vault.mjs'
import { buildHostWheel } from './wheel.mjs'

const LOOPBACK_ONLY = join(root, 'test/connections/loopback-only')

function once(install) {
  let result
  return () => (result ??= step('programs for the suites', install))
}

// Each of these returns undefined, or the reason why the program is unavailable.
export const airflow = once(makePythonEnvironments)
const previousAirflow = once(() => makePythonEnvironments(['3.3']))
const vault = once(installVault)
const openBao = once(installOpenBao)
const pythonTools = once(installPythonTools)
const drivers = once(installDrivers)
const wheel = once(buildHostWheel)
const browser = () => (findChromium() === undefined ? NO_CHROMIUM : undefined)

async function namespace() {
  const { status, output } = await execute(LOOPBACK_ONLY, ['true'])
  return status === 0 ? undefined : `needs unshare and ip: ${output.trim()}`
}

/** Matched against a job's suite and file. */
const NEEDS = [
  [/^web/, [browser]],
  [/^(?:web-)?vault /, [vault]],
  [/^openbao /, [openBao]],
  [/ test\/airflow\/|\/(?:airflow-auth|kubernetes\/guide)\.test/, [airflow]],
  [/ test\/airflow\/\w+-3\.3\./, [previousAirflow]],
  [/^airflow /, [openBao, pythonTools]],
  [/^python /, [airflow, pythonTools]],
  [/^connections /, [namespace, airflow, drivers]],
  [/ test\/containers\/contract-(?:external|host)/, [openBao]],
  [/ test\/containers\/wheel\./, [airflow, wheel]],
]

async function problemWith({ suite, file }) {
  for (const need of NEEDS.flatMap(([pattern, needs]) => (pattern.test(`${suite} ${file}`) ? needs : []))) {
    const problem = await need()
    if (problem !== undefined) return problem
  }
  return undefined
}

/** Returns every job except the unit and soak tests. */
export function listJobs() {
  const listed = JSON.parse(run(process.execPath, [VITEST, 'list', '--filesOnly', '--json']).stdout)
  const digestOf = (file) =>
    createHash('sha256')
      .update(readFileSync(join(root, file)))
      .digest('hex')
      .slice(0, 12)
  return listed
    .map(({ projectName, file }) => ({ suite: projectName, file: relative(root, file) }))
    .filter(({ suite, file }) => suite !== 'unit' && file.endsWith('.test.ts'))
    .map((job) => ({ ...job, digest: digestOf(job.file) }))
}

/** Returns the reporter's result, with its `job`, for each file that ran to its end or failed. */
export async function runJobs(jobs, options = {}) {
  const ready = []
  const skipped = new Map()
  for (const job of jobs) {
    const problem = await problemWith(job)
    if (problem === undefined) ready.push(job)
    else skipped.set(job.suite, problem)
  }
  for (const [suite, problem] of skipped) skip(suite, problem)
  const results = []
  for (const [lane, runLane] of Object.entries(LANES)) {
    const own = ready.filter((job) => laneOf(job) === lane)
    if (own.length > 0) results.push(...(await runLane(own, options)))
  }
  return results
}

/** One lane runs at a time, because containers get little CPU time on a busy machine. */
const LANES = {
  pool: runTogether,
  connections: (jobs, options) => runTogether(jobs, { ...options, wrapper: LOOPBACK_ONLY }),
  containers: runContainers,
}

/** The compose tests share this machine's ports, so they take turns. They often wait, which leaves time for the others. */
async function runContainers(jobs, options) {
  const wrapper = process.env.PLENUM_TEST_CONTAINERS_WRAPPER
  const selfContained = jobs.filter(({ file }) => SELF_CONTAINED.includes(file))
  const compose = jobs.filter((job) => !selfContained.includes(job))
  const both = await Promise.all([
    runTogether(compose, { ...options, wrapper }),
    runTogether(selfContained, { as: 'containers (self-contained)', ...options, wrapper }),
  ])
  return both.flat()
}

async function runTogether(jobs, options) {
  const only = {}
  for (const job of jobs) (only[job.suite] ??= []).push(job.file)
  const results = await suites(Object.keys(only), { ...options, only })
  return results.map((result) => ({
    ...result,
    job: jobs.find((job) => job.suite === result.project && job.file === result.file),
  }))
}
