/**
 * Measures `plenum plan` and `plenum apply` for one of 50 projects, compared with a hub that contains only that project
 * and with the whole hub. The hub uses `teams: apart`, and each project has its own file.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { plenumServer } from './servers.mjs'

const PROJECTS = 50
const ROUNDS = 5

function makeHub(server, name, projects, each) {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-bench-project-'))
  const names = Array.from({ length: projects }, (_, index) => `p${index}`)
  for (const below of ['home', 'projects']) mkdirSync(join(folder, below))
  const write = (project, value) => {
    const variables = Array.from({ length: each }, (_, index) => `  ${project}_v${index}: "${value} ${index}"`)
    writeFileSync(
      join(folder, 'projects', `${project}.yaml`),
      `owner: ${project}\nvariables:\n${variables.join('\n')}\n`,
    )
  }
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: ${name}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${name} }\nteams: apart\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects:\n${names.map((one) => `  ${one}: { file: projects/${one}.yaml }`).join('\n')}\n`,
  )
  const plenum = (...args) => {
    const began = performance.now()
    const ran = spawnSync(
      process.execPath,
      [join(import.meta.dirname, '../dist/cli/main.js'), ...args, '--hub', folder],
      {
        env: { PATH: process.env.PATH, HOME: join(folder, 'home'), VAULT_TOKEN: server.token },
        encoding: 'utf8',
        maxBuffer: 1 << 28,
      },
    )
    if (ran.status !== 0) throw new Error(`plenum ${args.join(' ')}: exit ${ran.status}: ${ran.stderr}`)
    return (performance.now() - began) / 1000
  }
  for (const one of names) write(one, 'first')
  plenum('apply', '--yes')
  return { folder, write, plenum }
}

export async function project({ quick, print, note }) {
  const objects = quick ? 1000 : 10_000
  const each = objects / PROJECTS
  const server = await plenumServer()
  note(`one project of ${PROJECTS}, and the whole hub of ${objects} entries ...`)
  const [large, small] = [makeHub(server, 'large', PROJECTS, each), makeHub(server, 'small', 1, each)]
  const ways = [[large, '--project', 'p0'], [small], [large]].map(([hub, ...args]) => ({
    hub,
    args,
    plan: [],
    apply: [],
  }))
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [index, { hub, args, plan, apply }] of ways.entries()) {
      plan.push(hub.plenum('plan', ...args))
      hub.write('p0', `${index} ${round}`)
      apply.push(hub.plenum('apply', '--yes', ...args))
    }
  }
  await server.stop()
  for (const { folder } of [large, small]) rmSync(folder, { recursive: true, force: true })

  print(
    `\n| ${objects.toLocaleString('en')} entries in ${PROJECTS} projects, s | one project | alone in a hub | whole hub | one / alone | one / whole |\n|---|---|---|---|---|---|`,
  )
  const row = (name, command) => {
    const [one, alone, whole] = ways.map((way) => median(way[command]))
    print(
      `| ${name} | ${[one, alone, whole, one / alone, one / whole].map((figure) => figure.toFixed(2)).join(' | ')} |`,
    )
  }
  row('plan without changes', 'plan')
  row(`apply of ${each} changes in that project`, 'apply')
}

const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]
