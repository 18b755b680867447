/**
 * `npm test` runs the quick parts, which need only Node. `npm test -- all` adds the suites with real servers, Airflow, a
 * browser and containers, and `npm test -- unit lint` runs the named parts. It installs and builds what it needs. A
 * part that lacks a tool is skipped, and the output names the tool.
 */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { findChromium, NO_CHROMIUM } from './chromium.mjs'
import { installDrivers, installOpenBao, installPythonTools, makePythonEnvironments } from './python.mjs'
import { build, cache, checkNode, root } from './setup.mjs'
import { check, CHECK_NAMES, execute, finish, skip, step, suites } from './stages.mjs'
import { LONG, MAIN, NODE_SMOKE, SELF_CONTAINED } from './suites.mjs'
import { installVault } from './vault.mjs'
import { collectWheels } from './wheel.mjs'

const SUITES = ['integration', 'vault', 'openbao', 'interop', 'airflow', 'python', 'web', 'connections']
const QUICK = [...CHECK_NAMES, 'unit', 'main']
/** `main` is a subset of `integration`. */
const ALL = [...CHECK_NAMES, 'unit', ...SUITES, 'node-smoke', 'containers']
/** The `node` part runs only on request: unit tests on `SUITE_NODE`, and all integration tests on the current Node. */
const PARTS = ['all', ...ALL, 'main', 'node', 'long']

/** The suites run on this version of Node, which needs a quarter less CPU time for them than Node 20. */
const SUITE_NODE = '24.24.0'

const asked = process.argv.slice(2)
const unknown = asked.filter((part) => !PARTS.includes(part))
if (unknown.length > 0) {
  process.stderr.write(`Unknown part: ${unknown.join(', ')}. Valid parts: ${PARTS.join(', ')}\n`)
  process.exit(2)
}
const wanted = new Set(asked.length > 0 ? asked.flatMap((part) => (part === 'all' ? ALL : part)) : QUICK)
const wantsAny = (...parts) => parts.some((part) => wanted.has(part))
const wrapper = process.env.PLENUM_TEST_CONTAINERS_WRAPPER
process.env.PLENUM_TEST_LONG = 'omit'

checkNode()
await step('dependencies and build', build)
await Promise.all(CHECK_NAMES.filter((name) => wanted.has(name)).map(check))

// Everything is installed before the first suite, so that a fresh clone skips nothing that a second run would test.
const { node, noAirflow, noPythonTools, noVault, noOpenBao } = wantsAny(...SUITES, 'node', 'long')
  ? await step('Node, Airflow, Vault and OpenBao', installPrograms)
  : {}
if (noAirflow !== undefined) process.stdout.write(`Tests that need Airflow or hvac are skipped: ${noAirflow}\n`)

if (wanted.has('unit')) await suites(['unit'])
if (wanted.has('main')) await suites(['integration'], { args: MAIN, as: 'main' })
await suites(
  runnableProjects(({ part }) => wanted.has(part)),
  {
    node,
    args:
      noAirflow === undefined
        ? []
        : ['--exclude=test/airflow/**', '--exclude=**/{airflow-auth,kubernetes/guide}.test.ts'],
  },
)
if (wanted.has('connections')) await connectionTests()
if (wanted.has('node')) {
  await suites(['unit'], { node, as: 'node (unit)' })
  await suites(['integration'], { as: 'node (integration)' })
} else if (wanted.has('node-smoke')) await smokeTest()
// Alone, because containers get little CPU time on a busy machine.
if (wanted.has('containers')) await containerTests()
if (wanted.has('long')) await longTests()
const leftOut = ALL.filter((part) => !wanted.has(part))
finish([
  ...(leftOut.length === 0 ? [] : [`Left out: ${leftOut.join(', ')}. \`npm test -- all\` runs them.`]),
  ...(wanted.has('long') ? [] : ['Left out for their length: the files that `npm test -- long` runs.']),
])

async function installPrograms() {
  return {
    node: await installSuiteNode(),
    noAirflow: await makePythonEnvironments(),
    noPythonTools: wanted.has('python') ? installPythonTools() : undefined,
    noVault: wantsAny('vault', 'web', 'long') ? installVault() : undefined,
    noOpenBao: wantsAny('openbao', 'airflow') ? installOpenBao() : undefined,
  }
}

/** Returns the vitest projects for the selected parts. Projects that need a missing tool are reported as skipped. */
function runnableProjects(isWanted) {
  const noBrowser = findChromium() === undefined ? NO_CHROMIUM : undefined
  const projects = [
    { name: 'integration', part: 'integration' },
    { name: 'vault', part: 'vault', problem: noVault },
    { name: 'openbao', part: 'openbao', problem: noOpenBao },
    { name: 'interop', part: 'interop' },
    { name: 'airflow', part: 'airflow', problem: noAirflow },
    { name: 'python', part: 'python', problem: noPythonTools ?? noAirflow },
    { name: 'web', part: 'web', problem: noBrowser },
    { name: 'web-vault', part: 'web', problem: noBrowser ?? noVault },
  ].filter(isWanted)
  for (const { name, problem } of projects) if (problem !== undefined) skip(name, problem)
  return projects.filter(({ problem }) => problem === undefined).map(({ name }) => name)
}

async function connectionTests() {
  const loopbackOnly = join(root, 'test/connections/loopback-only')
  const { status, output } = await execute(loopbackOnly, ['true'])
  const noNamespace = status === 0 ? undefined : `needs unshare and ip: ${output.trim()}`
  const problem = noNamespace ?? noAirflow ?? (await step('drivers', installDrivers))
  if (problem === undefined) await suites(['connections'], { node, wrapper: loopbackOnly })
  else skip('connections', problem)
}

/** The compose tests share this machine's ports, so they take turns. They often wait, which leaves time for the others. */
async function containerTests() {
  await Promise.all([
    suites(['containers'], { wrapper, args: SELF_CONTAINED.map((file) => `--exclude=${file}`) }),
    suites(['containers'], { wrapper, args: SELF_CONTAINED, as: 'containers (self-contained)' }),
  ])
}

async function longTests() {
  process.env.PLENUM_TEST_LONG = 'only'
  await suites(
    runnableProjects(({ name }) => name in LONG),
    { node, as: 'long' },
  )
  if (noAirflow === undefined) await step('wheels', collectWheels)
  await suites(['containers'], { wrapper, as: 'long (containers)' })
}

async function smokeTest() {
  if (wanted.has('integration') && node === process.execPath) skip('node-smoke', 'the suites ran on this Node')
  else await suites(['integration'], { args: NODE_SMOKE, as: 'node-smoke' })
}

/** Installs `SUITE_NODE` from an npm package and returns its path. Falls back to the current Node. */
async function installSuiteNode() {
  if (Number.parseInt(process.versions.node) === Number.parseInt(SUITE_NODE)) return process.execPath
  const name = `node-${process.platform}-${process.arch}`
  const folder = join(cache, `node-${SUITE_NODE}`)
  const program = join(folder, 'node_modules', name, 'bin', 'node')
  if (existsSync(program)) return program
  mkdirSync(folder, { recursive: true })
  const options = ['--no-save', '--ignore-scripts', '--loglevel=error', '--prefix', folder]
  const { output } = await execute('npm', ['install', ...options, `${name}@${SUITE_NODE}`])
  if (existsSync(program)) return program
  skip(`Node ${SUITE_NODE}`, `${name} cannot be installed, so the suites use this Node: ${output.split('\n')[0]}`)
  return process.execPath
}
