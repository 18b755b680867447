/**
 * Both Airflow versions run DAGs through one agent while Vault is down. During the outage, a listener on Vault's port
 * counts connection attempts. `npm run soak -- agent` makes the outage longer.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { freePort } from '../ports.helper.ts'
import { PLENUM_MAIN } from '../support/plenum.helper.ts'
import { AIRFLOW_LINES, type AirflowLine, environmentOf, pythonOf } from './airflow.helper.ts'
import { startChild, until } from './child.helper.ts'
import { composeServices, NO_COMPOSE, runInService } from './compose.helper.ts'
import { hubFolder } from './hub.helper.ts'
import { storesOf } from '../support/stores.helper.ts'

/**
 * The minimum length of the outage. It also lasts until the agent has tried to connect three times and each Airflow has
 * run twice.
 */
const OUTAGE_MS = Number(process.env['PLENUM_TEST_OUTAGE_MINUTES'] ?? 0) * 60_000

const hubText = (port: number, symbols: string) => `version: 1
hub: night
airflow: { version: "2.11", provider: "4.7.1", backend: provider }
environments:
  dev: { vault: embedded, agent: { refresh: 2s, ports: { airflow: ${port} } } }
projects:
  trading:
    connections: { broker: { conn_type: http, host: right, password: { generate: {} } } }
    variables: { symbols: ${symbols} }
`

async function startDags(line: AirflowLine, home: string, settings: Record<string, string>) {
  const file = join(home, 'dags/outage.py')
  cpSync(join(import.meta.dirname, 'outage_dag.py'), file)
  const fallback = { AIRFLOW_CONN_BROKER: 'http://wrong', AIRFLOW_VAR_SYMBOLS: 'wrong' }
  const env = { ...environmentOf(home), ...settings, ...fallback, AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200' }
  const child = startChild(pythonOf(line), [file], { cwd: home, env })
  onTestFinished(async () => void (await child.stop()))
  const ended = once(child.process, 'close')
  const got = () =>
    existsSync(join(home, 'got')) ? readFileSync(join(home, 'got'), 'utf8').split('\n').slice(0, -1) : []
  const gets = async (wanted: string) => {
    const look = async () => got().includes(wanted) || (child.process.exitCode ?? undefined)
    expect(await until(look, { everyMs: 200, timeoutMs: 240_000 }), child.said()).toBe(true)
  }
  await gets('right old')
  return { home, child, ended, got, gets }
}

it('fails no task and serves no wrong value while Vault is down', { timeout: 600_000 + OUTAGE_MS }, async () => {
  const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-outage-')))
  onTestFinished(async () => {
    await hub.plenum(['down'])
    rmSync(hub.folder, { recursive: true })
  })
  const port = await freePort()
  writeFileSync(join(hub.folder, 'plenum.yaml'), hubText(port, 'old'))
  await hub.up()
  const agent = startChild(process.execPath, hub.command(['agent']), { env: hub.env })
  onTestFinished(async () => void (await agent.stop()))
  const settings = JSON.parse((await hub.plenum(['airflow', 'config', 'json'])).out)
  await expect.poll(() => agent.said(), { timeout: 60_000 }).toContain('serving plenum-night-airflow')
  const airflows = await Promise.all(AIRFLOW_LINES.map((line) => startDags(line, join(hub.folder, line), settings)))

  const vault = JSON.parse(readFileSync(join(storesOf(hub.folder, hub.env), 'server.json'), 'utf8'))
  const vaultPort = new URL(vault.address).port
  process.kill(vault.pid, 'SIGKILL')
  const outage = wait(OUTAGE_MS)
  const before = airflows.map(({ got }) => got().length)
  await expect.poll(() => agent.said(), { timeout: 30_000 }).toContain('Vault is unavailable')
  let retries = 0
  const counter = createServer(({ socket }) => {
    retries += 1
    socket.destroy()
  }).listen(Number(vaultPort), '127.0.0.1')
  await outage
  const patient = { timeout: 120_000, interval: 200 }
  await expect.poll(() => retries, patient).toBeGreaterThan(0)
  for (const [index, { got, child }] of airflows.entries())
    await vi.waitFor(() => expect(got().length - Number(before[index]), child.said()).toBeGreaterThan(1), patient)
  await once(counter.close(), 'close')

  writeFileSync(join(hub.folder, 'plenum.yaml'), hubText(port, 'new'))
  expect(await hub.plenum(['up', '--detach', '--yes', '--port', vaultPort])).toMatchObject({ status: 0 })
  for (const { gets, home } of airflows) {
    await gets('right new')
    writeFileSync(join(home, 'stop'), '')
  }
  for (const { ended, child, got } of airflows) {
    expect(await ended, child.said()).toEqual([0, null])
    expect(got().filter((line, index, all) => line !== all[index - 1])).toEqual(['right old', 'right new'])
  }
})

/** Starts a hub, and an agent with its own copy of the role's folder. */
async function startHub(text: string) {
  const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-agent-')))
  onTestFinished(async () => {
    await hub.plenum(['down'])
    rmSync(hub.folder, { recursive: true })
  })
  writeFileSync(join(hub.folder, 'plenum.yaml'), text)
  await hub.up()
  const [role, copy] = [join(hub.folder, '.plenum/credentials/dev/airflow'), join(hub.folder, 'copy')]
  cpSync(role, copy, { recursive: true })
  const agent = startChild(process.execPath, [PLENUM_MAIN, 'agent', '--credentials', copy], { env: hub.env })
  onTestFinished(async () => void (await agent.stop()))
  await expect.poll(() => agent.said(), { timeout: 60_000 }).toContain('serving')
  return { ...hub, role }
}

it("gives a container its env_vars, but not the role's login", async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const text = hubText(await freePort(), 'old').replace(
    '"2.11", provider: "4.7.1", backend: provider',
    '"3.4", provider: "4.8", backend: plenum',
  )
  const hub = await startHub(`${text}    env_vars: { SYMBOLS: { variable: symbols } }\n`)
  const airflow = { image: 'apache/airflow', ...parse((await hub.plenum(['airflow', 'config', 'compose'])).out) }
  writeFileSync(join(hub.folder, 'compose.yaml'), stringify({ services: { airflow } }))
  const project = await composeServices(hub.folder)
  const code = 'import airflow, os; print(os.environ["SYMBOLS"])'
  const { out, errors } = await runInService(project, 'airflow', ['python', '-c', code])
  expect(out, errors).toMatch(/^old$/m)

  const input = readFileSync(join(hub.role, 'secret_id'), 'utf8')
  const mounts = airflow.volumes.map(({ target }) => target)
  const found = await runInService(project, 'airflow', ['grep', '-rlFf', '-', ...mounts], { input })
  expect(found).toMatchObject({ status: 1, out: '' })
})

it.for(AIRFLOW_LINES)('gives Airflow %s a cached value only with the token', async (line) => {
  const hub = await startHub(hubText(await freePort(), 'planted-symbols'))
  const settings = JSON.parse((await hub.plenum(['airflow', 'config', 'json'])).out)
  const code =
    'from airflow.configuration import get_custom_secret_backend as backend; print(backend().get_variable("symbols"))'
  const lookUp = () =>
    spawnSync(pythonOf(line), ['-c', code], { env: { ...environmentOf(hub.folder), ...settings }, encoding: 'utf8' })
  const allowed = lookUp()
  expect(allowed.stdout, allowed.stderr).toContain('planted-symbols')
  writeFileSync(join(hub.role, 'client_token'), 'another-token')
  expect(lookUp()).toMatchObject({
    status: 1,
    stdout: expect.not.stringContaining('planted-symbols'),
    stderr: expect.stringMatching(/Vault Authentication Error|rejected Airflow's login/),
  })
})

it("fails verify for a rejected login, although the agent's token still works", async () => {
  const location = `airflow_location: { command: ["${pythonOf('2.11')}"] }, agent:`
  const hub = await startHub(hubText(await freePort(), 'old').replace('agent:', location))
  const settings = JSON.parse((await hub.plenum(['airflow', 'config', 'json'])).out)
  const verify = () => hub.plenum(['verify', '--trust'], { ...environmentOf(hub.folder), ...settings })
  const out = expect.stringContaining('reads 2 entries from Vault')
  expect(await verify()).toMatchObject({ status: 0, out })
  writeFileSync(join(hub.role, 'secret_id'), 'rejected')
  expect(await verify()).toMatchObject({ status: 1, out })
})
