/**
 * Measures how commands scale from 2,500 to 20,000 entries. Eight times as many entries should take at most eight times
 * as long, and no command should need more than 500 MB.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { plenumServer } from './servers.mjs'

const USAGE = pathToFileURL(join(import.meta.dirname, 'usage.mjs')).href
const MAIN = join(import.meta.dirname, '../dist/cli/main.js')

/** The commands to measure, by the file that they read. Each group has a folder of its own and an empty server. */
const COMMANDS = {
  declared: [['plan'], ['up', '--yes'], ['verify']],
  '.env': [['import', 'env-file', '.env', '--yes']],
  'connections.json': [['import', 'airflow-export', 'connections.json', '--yes']],
  'connections.yaml': [['import', 'airflow-export', 'connections.yaml', '--yes']],
}

export async function sizes({ quick, print, note }) {
  const steps = quick ? [500, 1000] : [2500, 5000, 10_000, 20_000]
  const rows = new Map()
  for (const objects of steps) {
    note(`commands with ${objects} entries ...`)
    for (const [source, commands] of Object.entries(COMMANDS)) {
      const server = await plenumServer()
      const hub = mkdtempSync(join(tmpdir(), 'plenum-bench-size-'))
      mkdirSync(join(hub, 'home'))
      const { file, text } = FILES[source](objects, server.address)
      writeFileSync(join(hub, file), text)
      for (const command of commands) {
        const name = `plenum ${command.filter((word) => !word.startsWith('--')).join(' ')}`
        rows.set(name, [...(rows.get(name) ?? []), run(command, hub, server)])
      }
      await server.stop()
      rmSync(hub, { recursive: true, force: true })
    }
  }
  print(
    `\n| entries: s, peak MB | ${steps.map((count) => count.toLocaleString('en')).join(' | ')} | time, last / first |`,
  )
  print(`|---|${'---|'.repeat(steps.length + 1)}`)
  for (const [name, cells] of rows) {
    const growth = cells.at(-1).seconds / cells[0].seconds
    const shown = cells.map(({ seconds, megabytes }) => `${seconds.toFixed(1)}, ${megabytes.toFixed(0)}`)
    print(`| ${name} | ${shown.join(' | ')} | ${growth.toFixed(1)} |`)
  }
}

function run(command, hub, server) {
  const usage = join(hub, 'usage.json')
  const began = performance.now()
  const ran = spawnSync(process.execPath, ['--import', USAGE, MAIN, ...command], {
    cwd: hub,
    env: {
      PATH: process.env.PATH,
      HOME: join(hub, 'home'),
      VAULT_ADDR: server.address,
      VAULT_TOKEN: server.token,
      BENCH_USAGE: usage,
    },
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  })
  if (ran.status !== 0) throw new Error(`plenum ${command.join(' ')}: exit ${ran.status}: ${ran.stderr.slice(-2000)}`)
  const seconds = (performance.now() - began) / 1000
  return { seconds, megabytes: JSON.parse(readFileSync(usage, 'utf8')).peakMegabytes }
}

const half = (objects, line) => Array.from({ length: objects / 2 }, (_, index) => line(index)).join('\n')

const FILES = {
  declared: (objects, address) => ({
    file: 'plenum.yaml',
    text: `version: 1
hub: bench
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: { address: "${address}" } }
projects:
  one:
    connections:
${half(objects, (index) => `      c${index}: { conn_type: http, host: "h${index}.example.com", login: reader, extra: { team: one } }`)}
    variables:
${half(objects, (index) => `      v${index}: "value ${index}"`)}
`,
  }),
  '.env': (objects) => ({
    file: '.env',
    text: `${half(objects, (index) => `AIRFLOW_CONN_C${index}=postgres://reader:password-${index}@h${index}.example.com:5432/one`)}
${half(objects, (index) => `AIRFLOW_VAR_V${index}=value ${index}`)}
`,
  }),
  'connections.yaml': (objects) => ({
    file: 'connections.yaml',
    text: Array.from(
      { length: objects },
      (_, index) => `c${index}:
  conn_type: postgres
  description: null
  extra: null
  host: h${index}.example.com
  login: reader
  password: password-${index}
  port: 5432
  schema: one
`,
    ).join(''),
  }),
  'connections.json': (objects) => ({
    file: 'connections.json',
    text: JSON.stringify(
      Object.fromEntries(
        Array.from({ length: objects }, (_, index) => [
          `c${index}`,
          { conn_type: 'postgres', host: `h${index}.example.com`, login: 'reader', password: `password-${index}` },
        ]),
      ),
      undefined,
      2,
    ),
  }),
}
