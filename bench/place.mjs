/** A working folder with an embedded server, for the benchmarks that run a real Airflow. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const PLENUM = [process.execPath, join(import.meta.dirname, '../dist/cli/main.js')]

/** Creates a working folder and tracks the processes that run in it. */
export function newPlace() {
  const cwd = mkdtempSync(join(tmpdir(), 'plenum-bench-'))
  const options = (env, stdio) => ({ cwd, stdio, env: { PATH: process.env.PATH, HOME: cwd, ...env } })
  const run = ([program, ...args], env) => execFileSync(program, args, options(env, 'pipe'))
  const stops = []
  const start = ([program, ...args], env) => {
    const child = spawn(program, args, options(env, 'ignore'))
    const ended = once(child, 'close')
    stops.unshift(() => {
      child.kill()
      return ended
    })
    return stops[0]
  }
  const close = async () => {
    for (const stop of stops) await stop()
    run([...PLENUM, 'down'])
    rmSync(cwd, { recursive: true })
  }
  return { cwd, run, start, close }
}

/** Reads the audit log of the only embedded store in a home folder. */
export function readAuditLog(home) {
  const stores = join(home, '.local/share/plenum/stores')
  return readFileSync(join(stores, readdirSync(stores)[0], 'audit.log'), 'utf8')
}
