/**
 * `npm test`: installs and builds what it needs, runs all checks and test suites, and prints their times and how many
 * passed. `npm test -- unit lint` runs only the named parts. A part that lacks a tool is skipped, and the output names
 * the tool.
 */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { findChromium, NO_CHROMIUM } from './chromium.mjs'
import { installOpenBao, makePythonEnvironments } from './python.mjs'
import { build, cache, checkNode, installDependencies, root } from './setup.mjs'
import { check, CHECK_NAMES, execute, finish, skip, step, suites } from './stages.mjs'

const SUITES = ['integration', 'openbao', 'interop', 'airflow', 'web']
const DEFAULT_PARTS = [...CHECK_NAMES, 'unit', ...SUITES, 'node-smoke']
/** `node` repeats all unit and integration tests on the second Node, and runs only on request. */
const PARTS = [...DEFAULT_PARTS, 'node']

/** A second supported version of Node. An npm package contains its program. */
const SECOND_NODE = '24'

/** What depends most on the version of Node: HTTP, TLS, native and WebAssembly modules, streams, child processes. */
const NODE_SMOKE = [
  'test/cli/canary.test.ts',
  'test/features/import/airflow-db-tls.test.ts',
  'test/features/uses/uses.test.ts',
  'test/package/library.test.ts',
  'test/server/http.test.ts',
  'test/server/http2.test.ts',
  'test/server/listeners.test.ts',
  'test/server/restart.test.ts',
  'test/server/vault-api.test.ts',
]

const asked = process.argv.slice(2)
const unknown = asked.filter((part) => !PARTS.includes(part))
if (unknown.length > 0) {
  process.stderr.write(`Unknown part: ${unknown.join(', ')}. Valid parts: ${PARTS.join(', ')}\n`)
  process.exit(2)
}
const wanted = new Set(asked.length > 0 ? asked : DEFAULT_PARTS)
const wantsAny = (...parts) => parts.some((part) => wanted.has(part))

checkNode()
await step('dependencies and build', () => {
  installDependencies()
  build()
})
await Promise.all(CHECK_NAMES.filter((name) => wanted.has(name)).map(check))

// Everything is installed before the first suite, so that a fresh clone skips nothing that a second run would test.
const { noAirflow, noOpenBao } = await step('Airflow and OpenBao', async () => ({
  noAirflow: wantsAny(...SUITES, 'node') ? await makePythonEnvironments() : undefined,
  noOpenBao: wantsAny('openbao', 'web') ? installOpenBao() : undefined,
}))
if (noAirflow !== undefined) process.stdout.write(`Tests that need Airflow or hvac are skipped: ${noAirflow}\n`)

if (wanted.has('unit')) await suites(['unit'])
await suites(runnableProjects(), {
  args: noAirflow === undefined ? [] : ['--exclude=test/airflow/**', '--exclude=**/airflow-auth.test.ts'],
})
if (wanted.has('node')) await onSecondNode('node', ['unit', 'integration'], [])
else if (wanted.has('node-smoke')) await onSecondNode('node-smoke', ['integration'], NODE_SMOKE)
finish()

/** The vitest projects of the wanted parts. Those that lack a tool are reported as skipped. */
function runnableProjects() {
  const noBrowser = findChromium() === undefined ? NO_CHROMIUM : undefined
  const projects = [
    { name: 'integration', part: 'integration' },
    { name: 'openbao', part: 'openbao', problem: noOpenBao },
    { name: 'interop', part: 'interop' },
    { name: 'airflow', part: 'airflow', problem: noAirflow },
    { name: 'web', part: 'web', problem: noBrowser },
    { name: 'web-openbao', part: 'web', problem: noBrowser ?? noOpenBao },
  ].filter(({ part }) => wanted.has(part))
  for (const { name, problem } of projects) if (problem !== undefined) skip(name, problem)
  return projects.filter(({ problem }) => problem === undefined).map(({ name }) => name)
}

async function onSecondNode(part, projects, files) {
  // vitest takes file names as filters, and ignores one that matches nothing.
  const gone = files.filter((file) => !existsSync(join(root, file)))
  if (gone.length > 0) throw new Error(`scripts/test.mjs names tests that do not exist: ${gone.join(', ')}`)
  if (process.versions.node.startsWith(`${SECOND_NODE}.`)) return skip(part, `this already is Node ${SECOND_NODE}`)
  const name = `node-${process.platform}-${process.arch}`
  const folder = join(cache, `node-${SECOND_NODE}`)
  const node = join(folder, 'node_modules', name, 'bin', 'node')
  if (!existsSync(node)) {
    mkdirSync(folder, { recursive: true })
    const options = ['--no-save', '--ignore-scripts', '--loglevel=error', '--prefix', folder]
    const { output } = await execute('npm', ['install', ...options, `${name}@${SECOND_NODE}`])
    if (!existsSync(node)) return skip(part, `${name}@${SECOND_NODE} cannot be installed: ${output.split('\n')[0]}`)
  }
  return suites(projects, { args: files, node, as: part })
}
