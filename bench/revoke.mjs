/**
 * Measures `plenum revoke` for a project with many live service tokens on Plenum's server, and compares the time with
 * the drill's estimate.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { PLENUM } from './generated-hub.mjs'
import { CONNECTIONS } from './load.mjs'
import { call, cpuOf, plenumServer } from './servers.mjs'

export async function revoking({ quick, objects = quick ? 2000 : 100_000, print, note }) {
  const server = await plenumServer()
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-revoke-'))
  const plenum = async (...args) => {
    const options = { cwd: folder, env: { HOME: folder, VAULT_TOKEN: server.token } }
    return JSON.parse(
      (await promisify(execFile)(process.execPath, [PLENUM, ...args, '--yes', '--json'], options)).stdout,
    )
  }
  try {
    writeFileSync(
      join(folder, 'plenum.yaml'),
      `version: 1\nhub: bench\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects:\n  trading:\n    secrets:\n      exchange: { key: { generate: {} } }\n`,
    )
    await plenum('up')
    const held = (name) => readFileSync(join(folder, '.plenum/credentials/dev/project-trading', name), 'utf8')
    const login = { role_id: held('role_id'), secret_id: held('secret_id') }
    note(`log in ${objects} times ...`)
    let left = objects
    const logIn = async () => {
      while (left-- > 0) await call(server, 'POST', 'auth/approle/login', login)
    }
    await Promise.all(Array.from({ length: CONNECTIONS }, logIn))
    const drill = await plenum('revoke', 'trading', '--drill')
    const cpuBefore = cpuOf(server.pid)
    const began = performance.now()
    const { tokens } = await plenum('revoke', 'trading')
    const seconds = (performance.now() - began) / 1000
    const cpu = cpuOf(server.pid) - cpuBefore
    const alive = (await call(server, 'GET', 'auth/token/accessors?list=true')).data.keys.length
    if (tokens < objects || alive > 1) throw new Error(`${tokens} tokens were revoked, and ${alive} are still valid`)
    print(
      "\n| revoke a project | the command, s | tokens/s | the server's CPU, s | the drill's estimate, s |\n|---|---|---|---|---|",
    )
    print(
      `| ${objects.toLocaleString('en')} tokens | ${seconds.toFixed(1)} | ${Math.round(objects / seconds)} | ${cpu.toFixed(1)} | ${(drill.milliseconds / 1000).toFixed(1)} |`,
    )
  } finally {
    await server.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}
