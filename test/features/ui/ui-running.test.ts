/**
 * Tests `plenum ui` as a process: alongside a second instance, alongside other commands, and with stopped embedded
 * servers.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { writeRecord } from '../../../src/features/ui/records.ts'
import { serveUi } from '../../../src/features/ui/serve.ts'
import { bringUpHere, openHub, silent } from '../../../src/api/index.ts'
import { agreeing } from '../../support/people.helper.ts'
import { runPlenum, startPlenum } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-running-'))
const env = { HOME: work, TMPDIR: work }
const hub = join(work, 'hub')

function declare(folder: string, rest: string): string {
  mkdirSync(join(folder, 'dags'), { recursive: true })
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: shop\nairflow: { version: "3.3", provider: "4.8" }\n${rest}\n`,
  )
  return folder
}
const ENVIRONMENTS =
  'environments: { dev: { vault: embedded }, staging: { vault: embedded }, fresh: { vault: embedded } }'
const projects = (variables: string) => `projects: { sales: { variables: { ${variables} } } }`
const plenum = (...args: string[]) => runPlenum(args, { cwd: hub, env })

interface Opened {
  readonly url: string
  readonly link: string
  readonly environments: string[]
  readonly alreadyRunning: boolean
}

async function start(args: string[] = [], cwd = hub, variables = {}) {
  const started = startPlenum(['ui', '--json', '--print-link', ...args], { cwd, env: { ...env, ...variables } })
  onTestFinished(async () => {
    started.child.kill('SIGINT')
    await started.ended
  })
  await vi.waitFor(() => expect(started.stderr()).toContain('Ctrl-C'), 100_000)
  const opened = await vi.waitFor((): Opened => JSON.parse(started.stdout()))
  return { ...started, ...opened, port: new URL(opened.url).port }
}

/** Signs in with the link as the web UI does, and returns a function that sends a request in one environment. */
async function signIn(link: string, environment: string, name = `wrap.${environment}`) {
  const { origin, hash } = new URL(link)
  const call = async (path: string, token: string, body?: object) => {
    const sent = body && { method: 'POST', body: JSON.stringify(body) }
    const base = path.includes('/') ? `env/${environment}/v1` : `api/${environment}`
    return (await fetch(`${origin}/${base}/${path}`, { headers: { 'X-Vault-Token': token }, ...sent })).text()
  }
  const unwrapped = await call('sys/wrapping/unwrap', new URLSearchParams(hash.slice(1)).get(name) ?? '', {})
  const { token } = JSON.parse(unwrapped).data
  return (path: string, body?: object) => call(path, token, body)
}
const ENTRY = { kind: 'variable', id: 'region' }
const REGION = ['reveal', { entry: ENTRY, what: { field: 'value' } }] as const

async function occupy(port: number) {
  const seen: string[] = []
  const server = createServer(({ url = '', headers }, response) => {
    seen.push(url + (headers['x-vault-token'] ?? ''))
    response.writeHead(204, { 'x-plenum-signature': 'a'.repeat(64) }).end()
  })
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return seen
}

beforeAll(async () => {
  declare(hub, `${ENVIRONMENTS}\n${projects('region: north')}`)
  for (const environment of ['dev', 'staging'])
    await (await bringUpHere(openHub({ hub, environment, processEnv: env }, silent), 0, agreeing())).close()
})
afterAll(() => rmSync(work, { recursive: true }))

it('serves stopped environments without applying, refreshes DAG usage, and lets up, down and run work', async () => {
  declare(hub, `${ENVIRONMENTS}\n${projects('region: south')}`)
  writeFileSync(
    join(hub, 'dags/report.py'),
    'from airflow.sdk import DAG, Variable\nwith DAG("report"):\n    Variable.get("region")\n',
  )
  const ui = await start(['--port', '0'])
  expect(ui.environments).toEqual(['dev', 'staging'])
  const [dev, staging] = [await signIn(ui.link, 'dev', 'wrap'), await signIn(ui.link, 'staging')]
  for (const read of [dev, staging]) {
    await expect.poll(() => read('entry', ENTRY), { timeout: 100_000 }).toContain('report.py')
    expect(await read(...REGION)).toContain('north')
  }

  // Simulate a browser tab that keeps reading while the commands below run.
  const reading = new AbortController()
  const answers = (async () => {
    const all: string[] = []
    while (!reading.signal.aborted) all.push(await dev(...REGION))
    return all
  })()
  expect(await plenum('down')).toMatchObject({ status: 0, stderr: 'not running\n' })
  onTestFinished(async () => void (await plenum('down')))
  expect(await plenum('up', '--detach')).toMatchObject({ status: 0 })
  reading.abort()
  expect((await answers).filter((one) => !/north|south/.test(one))).toEqual([])
  expect(await dev(...REGION)).toContain('south')
  expect(await plenum('down')).toMatchObject({ status: 0, stderr: expect.stringContaining('stopped') })
  expect(await dev(...REGION)).toContain('south')
  expect(await plenum('run', '-e', 'staging', '--', 'true')).toMatchObject({ status: 0 })
  expect(await staging(...REGION)).toContain('south')
  expect([ui.child.exitCode, ui.stderr().includes('warning')]).toEqual([null, false])
})

it('reuses the running instance, signed in to the -e environment, unless the options need a new one', async () => {
  const first = await start(['--port', '0'])
  const second = await plenum('ui', '-e', 'staging', '--json', '--print-link')
  const opened: Opened = JSON.parse(second.stdout)
  expect([second.status, second.stderr]).toEqual([0, expect.stringContaining(`already running at ${first.url}`)])
  expect(opened).toMatchObject({ url: first.url, alreadyRunning: true, environments: ['staging', 'dev'] })
  expect(opened.link).toContain('/ui/sign-in?env=staging#wrap=')
  expect(await (await signIn(opened.link, 'staging', 'wrap'))(...REGION)).toMatch(/north|south/)
  const quiet = await plenum('ui', '--no-open', '--port', first.port)
  const file = new URL(/file:\S+/.exec(quiet.stderr)?.[0] ?? '')
  expect([quiet.status, quiet.stdout, quiet.stderr.includes('wrap')]).toEqual([0, '', false])
  expect(readFileSync(file, 'utf8')).toContain(`${first.url}sign-in#wrap=`)
  expect(await plenum('ui', '-e', 'fresh', '--no-open')).toMatchObject({ status: 0 })
  expect((await plenum('ui', '-e', 'staging', '--url', 'https://plenum.example.com')).stderr).toContain(
    'is not running',
  )

  // A new instance is needed, because the running one would send the link's token to a different Vault than the one
  // that issued it.
  const other = await start([], hub, { VAULT_ADDR: new URL(first.url).origin })
  expect([other.alreadyRunning, other.port === first.port]).toEqual([false, false])
  expect((await start(['--port', '0'])).alreadyRunning).toBe(false)
  first.child.kill('SIGINT')
  expect((await first.ended).status).toBe(0)
  expect(() => statSync(file)).toThrow('ENOENT')
})

it('sends no link to a program that took over the port of a killed instance', async () => {
  const killed = await start(['--port', '0'])
  killed.child.kill('SIGKILL')
  await killed.ended
  const seen = await occupy(Number(killed.port))
  const records = join(work, '.config/plenum/ui')
  const record = join(records, readdirSync(records)[0] ?? '', `${killed.port}.json`)
  expect(statSync(record).mode & 0o777).toBe(0o600)
  // Simulate the system reusing the process ID for another program.
  const vaults = JSON.stringify(JSON.parse(readFileSync(record, 'utf8')).vaults)
  const place = `"origin":"http://127.0.0.1:${killed.port}","host":"127.0.0.1","port":${killed.port}`
  writeFileSync(record, `{${place},"pid":${process.pid},"environment":"dev","vaults":${vaults},"key":"0f","folder":""}`)
  writeFileSync(record.replace(/\d+\.json$/, '1.json'), '{')
  const refused = await plenum('ui', '--print-link', '--port', killed.port)
  expect(refused).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('listen-port-taken') })
  expect(seen).toEqual([expect.stringMatching(/^\/ui\/challenge\/[\da-f]{64}$/)])
  rmSync(record)
})

it('reports the sign-outs stored by an earlier process to restored tabs', async () => {
  const open = openHub({ hub, environment: 'dev', processEnv: env }, silent)
  writeRecord(open, 'signed-out', '7c9e6679-7425-40de-944b-e07fc1f90ae7\ndamaged\n')
  const served = await serveUi(open, { ...agreeing(), port: 0 })
  onTestFinished(() => served.close())
  const note = (headers: Record<string, string>) =>
    fetch(`${served.address}/ui/signed-out/${randomUUID()}`, { method: 'POST', headers })
  expect((await note({ 'sec-fetch-site': 'same-site' })).status).toBe(403)
  expect(await (await fetch(`${served.address}/ui/hub.json`)).json()).toMatchObject({
    signedOut: ['7c9e6679-7425-40de-944b-e07fc1f90ae7'],
  })
})

it('picks another port if another hub uses the default, and sets up a new hub that has `store`', async () => {
  const first = await start()
  const other = await start([], declare(join(work, 'other'), `store: other-1a2b3c4d\n${projects('region: west')}`))
  expect([other.alreadyRunning, other.port === first.port]).toEqual([false, false])
  expect(other.stderr()).toContain('The default port is in use')
  expect(await (await signIn(other.link, 'dev', 'wrap'))(...REGION)).toContain('west')
})

it("signs in to a stopped store after the operator's credentials are lost", async () => {
  rmSync(join(work, '.config/plenum/credentials'), { recursive: true })
  const read = await signIn((await start(['--port', '0'])).link, 'staging')
  expect(JSON.parse(await read('auth/token/lookup-self')).data.policies).toEqual(['default', 'plenum-shop-operator'])
})
