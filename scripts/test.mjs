/**
 * `npm test`: installs and builds what it needs, runs all checks and test suites, and prints how many passed.
 *
 *   npm test                 everything
 *   npm test -- unit         only the named parts (types, lint, format, dead, unit, integration, openbao, interop, airflow, web, node)
 *
 * A check (types, lint, ...) counts as one test. If a part is skipped because a tool is missing, the output names the
 * tool.
 */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { findChromium, NO_CHROMIUM } from './chromium.mjs'
import { installOpenBao, makePythonEnvironments } from './python.mjs'
import { build, cache, checkNode, installDependencies, root, run } from './setup.mjs'

/** A second version of Node, which is also supported. The suites run on it too. An npm package contains its program. */
const SUPPORTED_NODE = '24'

/**
 * Integration tests that do not run on the second Node, because the result cannot differ there:
 * - kills, outages, moves and damage: what survives depends on the order of requests and on LMDB, which is the same native
 *   library under both;
 * - what the kernel refuses: a full disk, files of other users;
 * - every version of Airflow's tables on every database: this is SQL through drivers in plain JavaScript.
 *   `airflow-db-tls` (PostgreSQL, MariaDB) and `import` (SQLite) test on both that the drivers connect;
 * - large numbers of names and fields: this is text in plain JavaScript;
 * - what Plenum decides and says about a hub, in suites that start many commands: `transcripts`, `canary`,
 *   `sync-canary` and `library` run the same commands and operations on both;
 * - how npm installs the package: npm runs on the Node of this machine in both cases.
 * Everything else runs on both: servers, TLS, commands with all their output, the published package.
 */
const NOT_TWICE = [
  'adopt',
  'adopt-layouts',
  'adopt-lookups',
  'agent',
  'apply-kill',
  'backup',
  'credentials',
  'emergency',
  'monitor',
  'doctor',
  'doctor-fix',
  'rotation',
  'server-kill',
  'services',
  'snapshot-kill',
  'soak',
  'store-damage',
  'store-kill',
  'sync-kill',
  'sync-outages',
  'import-vault',
  'promote',
  'revoke',
  'overrides',
  'import-finish',
  'machine-limits',
  'store-limits',
  'airflow-db',
  'airflow-db-server',
  'airflow-db-sqlite',
  'names-fuzz',
  'teams-moves',
  'entries',
  'entries-files',
  'environments',
  'hints',
  'import-canary',
  'import-spellings',
  'read-only',
  'sync',
  'sync-calls',
  'sync-gone',
  'teams',
  'two-databases',
  'install',
  'security-canaries',
]

const FAILURES_REPEATED = 20

const sum = { passed: 0, failed: 0, skipped: 0 }
/** They are repeated at the end, where a reader of a long log looks first. */
const failures = []
const wanted = new Set(process.argv.slice(2))

checkNode()
installDependencies()
build()

await check('types', 'tsc', ['typescript/bin/tsc', '-p', 'tsconfig.build.json', '--noEmit'])
await check('types', 'tsc, web page', ['typescript/bin/tsc', '-p', 'web'])
await check('lint', 'oxlint', ['oxlint/bin/oxlint', '--type-aware', '--deny-warnings'])
await check('format', 'biome', ['@biomejs/biome/bin/biome', 'format', '.'])
await check('dead', 'knip', ['knip/bin/knip.js'])
await suite('unit', process.execPath, 'unit')
await suite('integration', process.execPath, 'integration')
await otherServer()
const problem = isWanted('airflow') || isWanted('interop') ? await makePythonEnvironments() : undefined
// Without Python, only the tests with hvac are skipped.
if (problem !== undefined && isWanted('interop')) process.stdout.write(`no hvac: ${problem}\n`)
await suite('interop', process.execPath, 'interop')
if (isWanted('airflow')) {
  if (problem === undefined) await suite('airflow', process.execPath, 'airflow')
  else skip('airflow', problem)
}
await webPage()
await supportedNode()

for (const failure of failures.slice(0, FAILURES_REPEATED)) process.stdout.write(`FAIL  ${failure}\n`)
process.stdout.write(`${sum.passed} passed, ${sum.failed} failed, ${sum.skipped} skipped\n`)
process.exitCode = sum.failed > 0 || sum.passed === 0 ? 1 : 0

function isWanted(part) {
  return wanted.size === 0 || wanted.has(part)
}

async function check(part, tool, [script, ...args]) {
  if (!isWanted(part)) return
  const { status, output } = await execute(process.execPath, [join(root, 'node_modules', script), ...args])
  if (status === 0) {
    sum.passed += 1
    process.stdout.write(`ok    ${part} (${tool})\n`)
    return
  }
  sum.failed += 1
  failures.push(`${part} (${tool})`)
  process.stdout.write(`${output}\nFAIL  ${part} (${tool})\n`)
}

/** Runs one vitest project on one version of Node. The numbers come from vitest's JSON report, not from its output. */
async function suite(part, node, project, without = []) {
  if (!isWanted(part)) return
  const report = join(cache, 'reports', `${part}.json`)
  mkdirSync(join(cache, 'reports'), { recursive: true })
  rmSync(report, { force: true })
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const args = [
    vitest,
    'run',
    '--project',
    project,
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...without.flatMap((name) => ['--exclude', `**/${name}.test.ts`]),
  ]
  const { status } = await execute(node, args, 'show')
  if (!existsSync(report)) {
    sum.failed += 1
    process.stdout.write(`FAIL  ${part}: the runner ended with ${status} and wrote no report\n`)
    return
  }
  const { numPassedTests, numFailedTests, numPendingTests, numTodoTests, testResults } = JSON.parse(
    readFileSync(report, 'utf8'),
  )
  // A test file that fails before its first test counts as one failure. So does a run that fails although no test did.
  const broken = testResults.filter(
    ({ status, assertionResults }) => status === 'failed' && assertionResults.every((test) => test.status !== 'failed'),
  ).length
  const failed = numFailedTests + broken
  failures.push(...testResults.flatMap((file) => firstFailureOf(part, file)))
  sum.passed += numPassedTests
  sum.failed += failed === 0 && status !== 0 ? 1 : failed
  sum.skipped += numPendingTests + numTodoTests
  process.stdout.write(
    `${failed === 0 && status === 0 ? 'ok   ' : 'FAIL '} ${part}: ${numPassedTests} passed, ${failed} failed, ${numPendingTests + numTodoTests} skipped\n`,
  )
}

/** The later failures of a file often follow from its first. */
function firstFailureOf(part, { name, status, message, assertionResults }) {
  if (status !== 'failed') return []
  const test = assertionResults.find((one) => one.status === 'failed')
  const lines = (test?.failureMessages[0] ?? message).split('\n').slice(0, 4)
  return [`${part}: ${relative(root, name)} > ${test?.fullName ?? 'the file'}`, ...lines].join('\n      ')
}

/** Runs the tests that work with any Vault server against OpenBao, and those of Airflow's logins and teams there. */
async function otherServer() {
  if (!isWanted('openbao')) return
  const problem = installOpenBao()
  if (problem !== undefined) {
    skip('openbao', problem)
    return
  }
  const noAirflow = await makePythonEnvironments()
  if (noAirflow !== undefined) skip('Airflow at OpenBao', noAirflow)
  await suite(
    'openbao',
    process.execPath,
    'openbao',
    noAirflow === undefined ? [] : ['airflow-auth', 'team-tasks', 'airflow/added', 'airflow/credentials'],
  )
}

/** Runs the web page in Chromium, against the embedded server and against OpenBao. */
async function webPage() {
  if (!isWanted('web')) return
  if (findChromium() === undefined) {
    skip('web', NO_CHROMIUM)
    return
  }
  const noAirflow = await makePythonEnvironments()
  if (noAirflow !== undefined) process.stdout.write(`no Airflow reads what the page adds: ${noAirflow}\n`)
  await suite('web', process.execPath, 'web')
  const problem = installOpenBao()
  if (problem === undefined) await suite('web', process.execPath, 'web-openbao')
  else skip('web at OpenBao', problem)
}

/**
 * Runs the unit and integration tests again on the second version of Node, except those in `NOT_TWICE`. Skipped if its
 * package cannot be installed on this platform.
 */
async function supportedNode() {
  if (!isWanted('node')) return
  if (process.versions.node.startsWith(`${SUPPORTED_NODE}.`)) {
    skip('node', `this already is Node ${SUPPORTED_NODE}`)
    return
  }
  const name = `node-${process.platform}-${process.arch}`
  const folder = join(cache, `node-${SUPPORTED_NODE}`)
  const binary = join(folder, 'node_modules', name, 'bin', 'node')
  if (!existsSync(binary)) {
    mkdirSync(folder, { recursive: true })
    const { status } = await execute('npm', [
      'install',
      '--no-save',
      '--ignore-scripts',
      '--loglevel=error',
      '--prefix',
      folder,
      `${name}@${SUPPORTED_NODE}`,
    ])
    if (status !== 0 || !existsSync(binary)) {
      skip('node', `the package ${name}@${SUPPORTED_NODE} cannot be installed here`)
      return
    }
  }
  const version = run(binary, ['--version']).stdout.trim()
  process.stdout.write(`the suites again on Node ${version}\n`)
  await suite(`node`, binary, 'unit')
  const known = readdirSync(join(root, 'test'), { recursive: true }).map((file) => basename(file))
  const gone = NOT_TWICE.filter((name) => !known.includes(`${name}.test.ts`))
  if (gone.length > 0) throw new Error(`scripts/test.mjs names tests that are not there: ${gone.join(', ')}`)
  await suite(`node`, binary, 'integration', NOT_TWICE)
}

function skip(part, reason) {
  sum.skipped += 1
  process.stdout.write(`skip  ${part}: ${reason}\n`)
}

function execute(command, args, mode = 'collect') {
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      cwd: root,
      stdio: mode === 'show' ? ['ignore', 'inherit', 'inherit'] : ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    child.stdout?.on('data', (chunk) => {
      output += chunk
    })
    child.stderr?.on('data', (chunk) => {
      output += chunk
    })
    child.on('error', (error) => resolve({ status: 1, output: error.message }))
    child.on('close', (status) => resolve({ status, output }))
  })
}
