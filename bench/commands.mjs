/**
 * Measures the commands that people wait for, as whole processes on HashiCorp Vault. `show` and `exec` are compared
 * with `vault kv get`, and `plan` with bare reads of the same entries.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installWheel } from '../scripts/wheel.mjs'
import { bareReads } from './bare-reads.mjs'
import { generatedHub, mediansInTurn, ms } from './generated-hub.mjs'
import { realVault } from './servers.mjs'

const SMALL = 50

export async function commands(tools) {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-wheel-'))
  try {
    tools.note('building and installing the wheel ...')
    await measure((await installWheel(folder)).program, tools)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function measure(fromWheel, { quick, objects = quick ? 1000 : 10_000, print, note }) {
  const rows = []
  for (const entries of [SMALL, objects]) {
    const server = await realVault(['vault'], { audit: false })
    if (server === undefined) return note('commands: skipped, because `vault` is not on PATH')
    const hub = generatedHub(server, entries, entries === SMALL ? { projectCount: 1 } : {})
    const compare = async (command, rounds, peerName, peer, from = 'wheel') => {
      const args = command.split(' ')
      const cached = () => (from === 'wheel' ? hub.run(fromWheel, ...args) : hub.plenum(...args))
      const uncached = () => {
        hub.clearCache()
        return cached()
      }
      const [first, own, other] = await mediansInTurn(quick ? 1 : rounds, [uncached, cached, peer])
      rows.push(
        `| \`${command}\` | ${from} | ${entries.toLocaleString('en')} | ${ms(own)} | ${peerName} | ${ms(other)} | ${(own / other).toFixed(2)} | ${(first / other).toFixed(2)} |`,
      )
    }
    const get = ['`vault kv get`', () => hub.run('vault', 'kv', 'get', '-mount=secret', 'airflow/connections/p0_c0')]
    try {
      note(`commands on ${entries} entries in ${server.name} ...`)
      await hub.plenum('up', '--yes')
      if (entries === SMALL) await compare('show p0_c0', 31, ...get, 'npm')
      await compare('show p0_c0', entries === SMALL ? 31 : 15, ...get)
      if (entries === SMALL) await compare('exec -- true', 15, ...get)
      else
        await compare('plan --exit-code', 3, 'bare reads', () =>
          bareReads(
            server,
            hub.paths.map((path) => `secret/data/${path}`),
          ),
        )
    } finally {
      await server.stop()
      hub.remove()
    }
  }
  print(
    '\n| Command | From | Entries | ms | Baseline | ms | Ratio | Ratio with an empty cache |\n|---|---|---|---|---|---|---|---|',
  )
  return print(rows.join('\n'))
}
