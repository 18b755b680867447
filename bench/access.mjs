/**
 * Benchmarks `plenum access review` against `jq`, which only extracts the identity and path from the same audit log.
 * The log repeats one real read entry of the embedded server across 91 days and 2,000 paths. `--objects` sets the
 * number of lines.
 */
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readAuditLog } from './place.mjs'

const HUB = `version: 1
hub: bench
airflow: { version: "3.3", provider: "4.8" }
projects:
  one:
    variables: { sample: text }
`
const PICK = 'select(.type == "response") | [.auth.metadata.role_name, .request.path]'
const SPAN = 91 * 86_400_000

function writeLog(file, real, lines) {
  const pair = real
    .split('\n')
    .filter((line) => line.includes('variables/sample"') && line.includes('"role_name":"plenum-bench-airflow"'))
    .slice(0, 2)
    .join('\n')
  const start = Date.now() - SPAN
  for (let done = 0; done < lines;) {
    let text = ''
    for (let n = 0; n < 2000 && done < lines; n += 1) {
      done += 2
      const time = new Date(start + (SPAN * done) / lines).toISOString()
      text += `${pair.replaceAll(/"time":"[^"]+"/g, `"time":"${time}"`).replaceAll('/sample"', `/v${n}"`)}\n`
    }
    appendFileSync(file, text)
  }
}

function timed(program, args, options) {
  const start = performance.now()
  const { status, stderr, error } = spawnSync(program, args, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
  if (status !== 0) throw error ?? new Error(stderr)
  return (performance.now() - start) / 1000
}

export function access({ quick, objects, note, print }) {
  const lines = objects ?? (quick ? 1_000_000 : 10_000_000)
  const cwd = mkdtempSync(join(tmpdir(), 'plenum-bench-access-'))
  const [log, usage] = [join(cwd, 'audit.log'), join(cwd, 'usage.json')]
  const env = { PATH: process.env.PATH, HOME: join(cwd, 'home'), BENCH_USAGE: usage }
  const plenum = (args, node = []) =>
    timed(process.execPath, [...node, join(import.meta.dirname, '../dist/cli/main.js'), ...args], { cwd, env })
  const row = (name, seconds, peak) =>
    print(`| ${name} | ${seconds.toFixed(1)} | ${Math.round(lines / seconds)} | ${peak} |`)
  writeFileSync(join(cwd, 'plenum.yaml'), HUB)
  try {
    plenum(['up', '--detach', '--port', '0', '--yes'])
    note(`writing a log of ${lines} lines`)
    writeLog(log, readAuditLog(env.HOME), lines)
    const seconds = plenum(
      ['access', 'review', '--audit-log', log],
      ['--import', join(import.meta.dirname, 'usage.mjs')],
    )
    print(
      `\n| ${lines} lines, ${Math.round(statSync(log).size / 1e6)} MB | seconds | lines a second | peak MB |\n|---|---|---|---|`,
    )
    row('plenum access review', seconds, Math.round(JSON.parse(readFileSync(usage, 'utf8')).peakMegabytes))
    if (spawnSync('jq', ['--version']).status === 0) row('jq', timed('jq', ['-c', PICK, log]), '')
    else note('jq is left out, because it is not on the PATH')
  } finally {
    plenum(['down'])
    rmSync(cwd, { recursive: true, force: true })
  }
}
