/**
 * Tests the systemd units of `monitor` and `agent`. systemd does not run in tests, so each unit's command runs
 * in bubblewrap, with the unit's variables and a file system that is read-only except for its `ReadWritePaths`.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, type TestContext } from 'vitest'
import { startTestServer } from '../../../src/api/testing.ts'
import { type Child, startChild } from '../../airflow/child.helper.ts'
import { freePort } from '../../ports.helper.ts'
import { runPlenum, startPlenum } from '../../support/plenum.helper.ts'

const PATIENT = { timeout: 60_000, interval: 100 }
const work = mkdtempSync(join(tmpdir(), 'plenum-units-'))
const hub = join(work, 'a $HOME 100%n hub')
const home = join(work, 'home %h')
let server: Awaited<ReturnType<typeof startTestServer>>
let env: Record<string, string>
let port: number
const units: string[] = []

beforeAll(async () => {
  for (const folder of [hub, home]) mkdirSync(folder)
  server = await startTestServer({ mount: null, audit: false, auditFolder: work })
  await server.client.request('POST', 'sys/audit/file', {
    body: { type: 'file', options: { file_path: join(work, 'audit.log') } },
  })
  port = await freePort()
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: { address: "${server.address}" }, agent: { ports: { airflow: ${port} } } }
projects:
  cranes: { variables: { cranes_shift: night } }
`,
  )
  env = { PATH: process.env['PATH'] ?? '', HOME: home, VAULT_TOKEN: server.rootToken.reveal() }
  expect(await runPlenum(['up', '--yes'], { cwd: hub, env })).toMatchObject({ status: 0 })
})
afterAll(async () => {
  await server.close()
  rmSync(work, { recursive: true })
})

/**
 * Writes a unit and returns its contents. Runs `plenum` as a real process, because the unit refers to the program that
 * wrote it.
 */
async function writeUnit(args: string[], more: Record<string, string> = {}): Promise<string> {
  const ran = await startPlenum([...args, '--schedule', 'systemd', '--json'], { cwd: hub, env: { ...env, ...more } })
    .ended
  expect(ran.status, ran.stderr).toBe(0)
  const [file = ''] = (JSON.parse(ran.stdout) as { files: string[] }).files
  units.push(file)
  const unit = readFileSync(file, 'utf8')
  expect(unit).not.toContain(server.rootToken.reveal())
  return unit
}

/** Returns the words of the unit's setting `key`. Fails on an unescaped `%` or `$`, which systemd would expand. */
function wordsOf(unit: string, key: string): string[] {
  const escape = key === 'ExecStart' ? /([%$])(.?)/g : /(%)(.?)/g
  return [...unit.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))]
    .flatMap(([, line = '']) => (key === 'WorkingDirectory' ? line : (line.match(/"(?:\\"|[^"])*"|\S+/g) ?? [])))
    .map((word) =>
      word.replaceAll(/^"|"$/g, '').replaceAll(escape, (_, sign: string, next: string) => {
        expect(next, word).toBe(sign)
        return sign
      }),
    )
}

function start({ skip }: TestContext, unit: string, variables: Record<string, string> = {}): Child {
  const system = ['--ro-bind', '/', '/', '--dev', '/dev', '--die-with-parent']
  skip(spawnSync('bwrap', [...system, 'true']).status !== 0, 'bwrap (bubblewrap) is not installed, or cannot run here')
  const bind = (how: string, paths: string[]) => paths.flatMap((path) => [how, path, path])
  const writable = wordsOf(unit, 'ReadWritePaths')
  // The test's files are under /tmp, which the unit may write to. Mount them read-only, because they stand in for
  // folders outside /tmp.
  const mounts = [
    ...bind('--bind', [tmpdir()]),
    ...bind('--ro-bind', [work]),
    ...bind(
      '--bind',
      writable.filter((path) => path !== '/tmp'),
    ),
  ]
  const own = wordsOf(unit, 'Environment').map((word) => word.split(/=(.*)/, 2))
  const child = startChild('bwrap', [...system, ...mounts, ...wordsOf(unit, 'ExecStart')], {
    cwd: wordsOf(unit, 'WorkingDirectory').join(),
    env: { ...Object.fromEntries(own), ...variables },
  })
  onTestFinished(async () => void (await child.stop()))
  return child
}

const get = (url: string, token: string): Promise<string> =>
  fetch(url, { headers: { 'X-Vault-Token': token } }).then((response) => response.text(), String)

it('writes no unit for a monitor that could not log in, or that runs once', async () => {
  const run = (...args: string[]) => runPlenum(['monitor', '--schedule', ...args], { cwd: hub, env })
  expect(await run('systemd')).toMatchObject({ status: 1, stderr: expect.stringContaining('plenum monitor setup') })
  expect(await run('systemd', '--once')).toMatchObject({ status: 2 })
  expect(await run('cron')).toMatchObject({ status: 2 })
  expect(existsSync(join(hub, 'schedule'))).toBe(false)
})

it('lists the files and the role in a dry run, and creates none of them', async () => {
  const run = (...args: string[]) => runPlenum([...args, '--dry-run'], { cwd: hub, env })
  const files = () => readdirSync(work, { recursive: true })
  await run('monitor', 'setup', '--trust')
  const before = files()
  const expectPreview = async (pattern: RegExp, ...args: string[]) =>
    expect(await run(...args)).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(pattern),
      stderr: expect.stringMatching(/nothing was changed\n$/),
    })
  await expectPreview(/would create role \S+-monitor\nwould issue a secret ID/, 'monitor', 'setup')
  await expectPreview(/^would write monitoring\/dev\/rules.yml/, 'monitor', 'config', '--mail-to', 'ops@example.com')
  await expectPreview(/folder .*cache\n.*plenum-agent-/s, 'agent', '--store', 'cache', '--schedule', 'systemd')
  expect(await run('monitor', '--schedule', 'systemd')).toMatchObject({ status: 1 })
  for (const command of ['agent', 'monitor'])
    expect(await run(command)).toMatchObject({ status: 2, stderr: expect.stringContaining('requires --schedule') })
  expect(files()).toEqual(before)
  await expectPreview(/would create policy/, 'monitor', 'setup')

  await runPlenum(['monitor', 'setup'], { cwd: hub, env })
  expect(await run('monitor', 'setup')).toMatchObject({ status: 0, stdout: '' })
  await expectPreview(/^would write schedule\/plenum-monitor-/, 'monitor', '--schedule', 'systemd')
  expect(existsSync(join(hub, 'schedule'))).toBe(false)
})

it('runs every check of the monitor on a read-only file system', async (context) => {
  await runPlenum(['monitor', 'setup'], { cwd: hub, env })
  const listen = await freePort()
  const unit = await writeUnit([
    'monitor',
    '--listen',
    `${listen}`,
    '--interval',
    '1s',
    '--audit-log',
    '../audit.log',
    '--trust',
  ])
  start(context, unit)
  const checks = async () => (await get(`http://127.0.0.1:${listen}/metrics`)).match(/(?<=^plenum_check_ok.* )\d$/gm)
  await expect.poll(async () => [...new Set(await checks())], PATIENT).toEqual(['1'])
})

it('lets the agent serve requests and write its store', async (context) => {
  const folder = join(work, 'role 50%')
  cpSync(join(hub, '.plenum/credentials/dev/airflow'), folder, { recursive: true })
  const token = readFileSync(join(folder, 'client_token'), 'utf8')
  const unit = await writeUnit(['agent', '--credentials', folder])
  expect(unit).not.toContain(token)
  const agent = start(context, unit)
  await expect
    .poll(() => get(`http://127.0.0.1:${port}/v1/secret/data/airflow/variables/cranes_shift`, token), PATIENT)
    .toContain('night')
  await expect.poll(() => readdirSync(folder).join(), PATIENT).toMatch(/agent-\w+\.store/)
  expect(agent.said()).not.toContain('agent-store')
})

it("has systemd create the folder for the agent's socket under /run", async () => {
  const run = (socket: string) =>
    runPlenum(['agent', '--socket', socket, '--schedule', 'systemd', '--json'], { cwd: hub, env })
  const [file = ''] = (JSON.parse((await run('/run/plenum-test/vault.sock')).stdout) as { files: string[] }).files
  expect(wordsOf(readFileSync(file, 'utf8'), 'RuntimeDirectory')).toEqual(['plenum-test'])
  expect(await run('missing/vault.sock')).toMatchObject({ status: 2 })
})

it('writes units that systemd accepts and rates as sandboxed, and that cannot start five times in a row', ({
  skip,
}) => {
  skip(spawnSync('systemd-analyze', ['--version']).status !== 0, 'systemd-analyze is not installed')
  expect(units).toHaveLength(2)
  for (const [index, file] of units.entries()) {
    const copy = join(work, `plenum-${index}.service`)
    cpSync(file, copy)
    const verified = spawnSync('systemd-analyze', ['verify', copy], { encoding: 'utf8' })
    expect([verified.status, verified.stderr]).toEqual([0, expect.not.stringContaining('plenum-')])
    const rated = spawnSync('systemd-analyze', ['security', '--offline=true', '--threshold=40', copy])
    expect(rated.status, String(rated.stdout)).toBe(0)
    expect(readFileSync(file, 'utf8')).toContain('\nStateDirectory=plenum-')
  }
})
