/**
 * Measures commands on a hub and on one with ten times as many entries. Both have 50 project files, and each has its
 * own Plenum server.
 */
import { generatedHub, mediansInTurn } from './generated-hub.mjs'
import { memoryOf, plenumServer } from './servers.mjs'

const COMMANDS = {
  'first `plan`, with an empty cache': ['plan'],
  'first `apply`': ['apply', '--yes'],
  '`plan` without changes': ['plan', '--exit-code'],
  '`list`': ['list'],
  '`verify`': ['verify'],
}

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
    for (const [name, args] of Object.entries(COMMANDS)) {
      const runs = []
      for (const hub of hubs) runs.push(await hub.plenumWithMemory(...args))
      row(
        name,
        runs.map(({ seconds }) => seconds),
        runs.map(({ megabytes }) => megabytes),
      )
    }
    row(
      '`show`',
      await mediansInTurn(
        quick ? 1 : 15,
        hubs.map((hub) => () => hub.plenum('show', 'p0_c1')),
      ),
    )
    const starts = await mediansInTurn(
      3,
      servers.map((server) => async () => (await server.restart()) / 1000),
    )
    row(
      'start of the server',
      starts,
      servers.map(({ pid }) => memoryOf(pid).own),
    )
  } finally {
    for (const server of servers) await server.stop()
    for (const hub of hubs) hub.remove()
  }
}
