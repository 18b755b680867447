/**
 * Benchmarks `plenum promote` against the bare requests that it needs: for each entry, one read in the source, and two
 * writes and one read in the target. The target is Plenum's server, and also Vault or OpenBao if installed.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { CONNECTIONS } from './load.mjs'
import { call, plenumServer, realVault } from './servers.mjs'

const node = (script, args, env) =>
  promisify(execFile)(process.execPath, [join(import.meta.dirname, script), ...args], { env })

export async function promoting({ quick, objects = quick ? 500 : 10_000, print, note }) {
  const source = await plenumServer()
  try {
    const { reads } = await bare(source, objects)
    print(
      `\n| promote ${objects.toLocaleString('en')} entries to, s | promote | bare, source | bare, target | promote / slower server | second run |\n|---|---|---|---|---|---|`,
    )
    for (const start of [plenumServer, realVault]) {
      const target = await start()
      if (target === undefined) continue
      try {
        note(`promote ${objects} entries to ${target.name} ...`)
        const there = await bare(target, objects, 'floor')
        const floor = there.writes + there.reads
        const [first, second] = await promoteTwice(source, target, objects)
        print(
          `| ${target.name} | ${[first, reads, floor, first / Math.max(reads, floor), second].map((figure) => figure.toFixed(2)).join(' | ')} |`,
        )
      } finally {
        await target.stop()
      }
    }
  } finally {
    await source.stop()
  }
}

/** Sends the bare requests. The entries remain in `folder`, as they would after an import into the hub `bench`. */
async function bare(server, objects, folder = 'airflow/connections') {
  const { address, token } = server
  await call(server, 'POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } })
  // OpenBao briefly rejects requests to a new mount.
  await sleep(1000)
  const { stdout } = await node('bare-requests.mjs', [
    JSON.stringify({ address, token, objects, folder, connections: CONNECTIONS }),
  ])
  return JSON.parse(stdout)
}

async function promoteTwice(source, target, objects) {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-promote-'))
  const vault = ({ address }, name) => `{ vault: { address: "${address}", auth: { token: { env: ${name} } } } }`
  const declared = Array.from({ length: objects }, (_, index) => `      o${index}: { external: true }\n`)
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: bench\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: ${vault(source, 'DEV')}\n  prod: ${vault(target, 'PROD')}\nprojects:\n  unassigned:\n    connections:\n${declared.join('')}`,
  )
  const timed = async (expected) => {
    const began = performance.now()
    const args = ['promote', '--from', 'dev', '--to', 'prod', '--yes', '--share-secrets', '--hub', folder]
    const { stdout } = await node('../dist/cli/main.js', args, { HOME: folder, DEV: source.token, PROD: target.token })
    if (!stdout.includes(`${objects} ${expected}`)) throw new Error(`unexpected output from promote: ${stdout}`)
    return (performance.now() - began) / 1000
  }
  try {
    return [await timed('to add'), await timed('unchanged')]
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
