/** Writes a hub of any size into a temporary folder, and runs commands in it as whole processes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

export const PLENUM = join(import.meta.dirname, '../bin/plenum.js')
/** The name and `bin/plenum.js` of each build to measure. */
export const BUILDS = Object.entries({ this: PLENUM, other: process.env.PLENUM_BENCH_BASELINE }).filter(
  ([, file]) => file,
)
const USAGE = join(import.meta.dirname, 'usage.mjs')

/**
 * Half of the entries are connections with a generated password, and half are variables.
 * The project `p0` also has a service secret. With `hasProjectFiles`, each project is in a file of its own.
 */
export function generatedHub(
  { address, token },
  entries,
  { projectCount = 50, hasProjectFiles = false, environment = `{ vault: { address: "${address}" } }` } = {},
) {
  const root = mkdtempSync(join(tmpdir(), 'plenum-bench-hub-'))
  const [folder, home, usage] = ['hub', 'home', 'usage'].map((name) => join(root, name))
  for (const path of [folder, home]) mkdirSync(path)
  const pairs = [...Array(Math.ceil(entries / projectCount / 2)).keys()]
  const projects = Array.from({ length: projectCount }, (_, index) => `p${index}`)
  const declarations = projects.map((name) => {
    const lines = projectLines(name, pairs)
    if (!hasProjectFiles) return [`  ${name}:`, ...lines].join('\n    ')
    writeFileSync(join(folder, `${name}.yaml`), `${lines.join('\n')}\n`)
    return `  ${name}: { file: ${name}.yaml }`
  })
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: bench\nairflow: { version: "3.3", provider: "4.8", backend: plenum }\nenvironments:\n  dev: ${environment}\nprojects:\n${declarations.join('\n')}\n`,
  )
  const { PATH, DOCKER_HOST, DOCKER_CONFIG = join(homedir(), '.docker') } = process.env
  const env = {
    PATH,
    DOCKER_HOST,
    DOCKER_CONFIG,
    HOME: home,
    VAULT_ADDR: address,
    VAULT_TOKEN: token,
    BENCH_USAGE: usage,
  }
  /** Runs a program with additional environment variables, and returns its duration in seconds. */
  const runWith = async (variables, program, ...args) => {
    const began = performance.now()
    const child = spawn(program, args, {
      cwd: folder,
      env: { ...env, ...variables },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    const [[status], errors] = await Promise.all([once(child, 'close'), text(child.stderr)])
    if (status !== 0) throw new Error(`${args.join(' ')}: exit ${status}: ${errors.slice(-2000)}`)
    return (performance.now() - began) / 1000
  }
  const run = (...command) => runWith({}, ...command)
  return {
    folder,
    env,
    paths: projects.flatMap((name) =>
      pairs.flatMap((n) => [`airflow/connections/${name}_c${n}`, `airflow/variables/${name}_v${n}`]),
    ),
    run,
    runWith,
    clearCache: () => rmSync(join(home, '.cache'), { recursive: true, force: true }),
    plenum: (...args) => run(process.execPath, PLENUM, ...args),
    async plenumWithMemory(...args) {
      const seconds = await run(process.execPath, '--import', USAGE, PLENUM, ...args)
      return { seconds, megabytes: JSON.parse(readFileSync(usage, 'utf8')).peakMegabytes }
    },
    remove: () => rmSync(root, { recursive: true }),
  }
}

function projectLines(name, pairs) {
  return [
    `owner: ${name}@example.com`,
    'connections:',
    ...pairs.flatMap((n) => [
      `  ${name}_c${n}:`,
      '    conn_type: postgres',
      `    host: db${n}.${name}.example.com`,
      '    login: reader',
      '    password: { generate: { length: 32 } }',
    ]),
    'variables:',
    ...pairs.map((n) => `  ${name}_v${n}: "value ${n} of ${name}"`),
    ...(name === 'p0' ? ['secrets:', '  api: { key: { generate: { length: 32 } } }'] : []),
  ]
}

/** Runs the measurements in turn, after one round of warm-up, and returns the median of each. */
export async function mediansInTurn(rounds, measurements) {
  const times = measurements.map(() => [])
  for (let round = 0; round <= rounds; round += 1)
    for (const [at, measure] of measurements.entries()) times[at].push(await measure())
  return times.map((all) => all.slice(1).toSorted((a, b) => a - b)[rounds >> 1])
}

export function ms(seconds) {
  return Math.round(seconds * 1000).toLocaleString('en')
}
