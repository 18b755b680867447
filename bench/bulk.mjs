/**
 * Measures commands on a hub and on one with ten times as many entries. Both have 50 project files, and each has its
 * own Plenum server. The server's cache can hold only the smaller hub, so the server is restarted before each command,
 * except in the rows that say "again".
 */
import { generatedHub, mediansInTurn } from './generated-hub.mjs'
import { memoryOf, plenumServer } from './servers.mjs'

const COMMANDS = [
  { name: 'first `plan`, with an empty cache', args: ['plan'] },
  { name: 'first `apply`', args: ['apply', '--yes'] },
  { name: '`up` without changes', args: ['up', '--yes'] },
  { name: '`verify`', args: ['verify'] },
  { name: '`list`', args: ['list'] },
  { name: '`list` again', args: ['list'], isWarm: true },
  { name: '`plan` without changes', args: ['plan', '--exit-code'] },
  { name: '`plan` again', args: ['plan', '--exit-code'], isWarm: true },
]

export async function bulk({ quick, objects = quick ? 500 : 10_000, print }) {
  const sizes = [objects, objects * 10]
  const servers = [await plenumServer(), await plenumServer()]
  const hubs = servers.map((server, at) => generatedHub(server, sizes[at], { hasProjectFiles: true }))
  const row = (name, [small, large], megabytes = []) =>
    print(
      `| ${name} | ${small.toFixed(2)} | ${large.toFixed(2)} | ${(large / small).toFixed(2)} | ${megabytes.map(Math.round).join(', ')} |`,
    )
  try {
    print(`\n| | ${sizes.map((size) => `${size.toLocaleString('en')} entries, s`).join(' | ')} | Ratio | Memory, MB |`)
    print('|---|---|---|---|---|')
    for (const { name, args, isWarm } of COMMANDS) {
      const runs = []
      for (const [at, hub] of hubs.entries()) {
        if (!isWarm) await servers[at].restart()
        runs.push(await hub.plenumWithMemory(...args))
      }
      row(
        name,
        runs.map(({ seconds }) => seconds),
        runs.map(({ megabytes }) => megabytes),
      )
    }
    const used = servers.map(({ pid }) => memoryOf(pid).own)
    row(
      '`show`',
      await mediansInTurn(
        quick ? 1 : 25,
        hubs.map((hub) => () => hub.plenum('show', 'p0_c0')),
      ),
    )
    const starts = await mediansInTurn(
      3,
      servers.map((server) => async () => (await server.restart()) / 1000),
    )
    row('start of the server, and its memory after `plan`', starts, used)
  } finally {
    for (const server of servers) await server.stop()
    for (const hub of hubs) hub.remove()
  }
}
