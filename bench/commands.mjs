/**
 * Measures the commands that people wait for, as whole processes on HashiCorp Vault. `show`, `exec` and `run` are
 * compared with `vault kv get`, and `plan` with bare reads of the same entries.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installWheel } from '../scripts/wheel.mjs'
import { bareReads } from './bare-reads.mjs'
import { BUILDS, generatedHub, mediansInTurn, ms } from './generated-hub.mjs'
import { realVault } from './servers.mjs'

const SMALL = 50

export async function commands(tools) {
  const { quick, objects = quick ? 1000 : 10_000, print, note } = tools
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-wheel-'))
  try {
    note('building and installing the wheel ...')
    const builds = []
    for (const [name, file] of BUILDS) {
      const { program } = await installWheel(join(folder, name), { source: join(file, '../..') })
      builds.push({ name, npm: [process.execPath, file], wheel: [program] })
    }
    print('\n| Command | From | Entries | Build | ms | Baseline | ms | Ratio | Ratio with an empty cache |')
    print('|---|---|---|---|---|---|---|---|---|')
    for (const entries of [SMALL, objects]) await measure(builds, entries, tools)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function measure(builds, entries, { quick, print, note }) {
  // Each build has its own Vault, because one would plan to change the policies that the other wrote.
  const sites = []
  const compare = async (command, rounds, peerName, peer, from = 'wheel') => {
    const runs = sites.flatMap(({ build, hub }) => {
      const cached = () => hub.run(...build[from], ...command.split(' '))
      const uncached = () => {
        hub.clearCache()
        return cached()
      }
      return [uncached, cached]
    })
    const [other, ...times] = await mediansInTurn(quick ? 1 : rounds, [peer, ...runs])
    for (const [at, { name }] of builds.entries()) {
      const [first, own] = times.slice(2 * at)
      print(
        `| \`${command}\` | ${from} | ${entries.toLocaleString('en')} | ${name} | ${ms(own)} | ${peerName} | ${ms(other)} | ${(own / other).toFixed(2)} | ${(first / other).toFixed(2)} |`,
      )
    }
  }
  try {
    for (const build of builds) {
      const server = await realVault(['vault'], { audit: false })
      if (server === undefined) return note('commands: skipped, because `vault` is not on PATH')
      const hub = generatedHub(server, entries, entries === SMALL ? { projectCount: 1 } : {})
      sites.push({ build, server, hub })
      note(`commands on ${entries} entries in ${server.name} ...`)
      await hub.run(...build.wheel, 'up', '--yes')
    }
    const [{ server, hub }] = sites
    const get = ['`vault kv get`', () => hub.run('vault', 'kv', 'get', '-mount=secret', 'airflow/connections/p0_c0')]
    if (entries === SMALL) {
      await compare('show p0_c0', 31, ...get, 'npm')
      for (const command of ['show p0_c0', 'exec -- true', 'run -- true']) await compare(command, 31, ...get)
    } else {
      const paths = hub.paths.map((path) => `secret/data/${path}`)
      await compare('show p0_c0', 15, ...get)
      await compare('plan --exit-code', 5, 'bare reads', () => bareReads(server, paths))
    }
  } finally {
    for (const { server, hub } of sites) {
      await server.stop()
      hub.remove()
    }
  }
  return undefined
}
