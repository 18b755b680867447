/**
 * Tests `plenum run` with a program that logs in like Airflow's backend. For tests with a real Airflow, see
 * test/airflow/quickstart.test.ts.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { findStablePorts } from '../../../src/core/runtime/embedded/ports.ts'
import { isAlive } from '../../../src/base/system/proc.ts'
import { foldersOf, newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { startPlenum } from '../../support/plenum.helper.ts'
import { reservePort } from '../../support/stores.helper.ts'

usePlaces()

const PROBE = [process.execPath, join(import.meta.dirname, 'backend-probe.mjs')]
const KEY = 'project_trading_key'
const VALUE = 'planted-trading-key'
const WAIT = { timeout: 60_000, interval: 50 }

/** Creates a hub with its own port, because other tests run in parallel. */
async function newHub() {
  const place = newPlace()
  const port = await findStablePorts(1)
  reservePort(place.hub, foldersOf(place), port)
  return { ...place, port }
}

function start({ hub, home }: Place, command, options = []) {
  const env = { HOME: home, XDG_CONFIG_HOME: join(home, 'config') }
  const started = startPlenum(['run', ...options, '--', ...command], { cwd: hub, env, stdio: 'pipe' })
  onTestFinished(() => void started.child.kill('SIGKILL'))
  const ask = async (key) => {
    const before = started.stdout().length
    started.child.stdin.write(`${key}\n`)
    await vi.waitFor(() => expect(started.stdout().slice(before), started.stderr()).toContain('\n'), WAIT)
    return started.stdout().slice(before).trim()
  }
  const end = () => {
    started.child.stdin.end()
    return started.ended
  }
  return { ...started, ask, end }
}

const edit = ({ hub }: Place, from, to) =>
  writeFileSync(join(hub, 'plenum.yaml'), readFileSync(join(hub, 'plenum.yaml'), 'utf8').replace(from, to))

function expectNothingLeft({ run, home }: Place) {
  expect(existsSync(join(run, 'server.json'))).toBe(false)
  expect(readdirSync(join(home, 'config/plenum/runs'))).toEqual([])
}

async function upDetached(place) {
  expect((await plenum(place, ['up', '--detach', '-q'], { isOwnProcess: true })).status).toBe(0)
  onTestFinished(() => plenum(place, ['down']))
}

describe('plenum run on the embedded server', () => {
  it("applies and serves the hub, prints only the command's output on stdout, and stops the server", async () => {
    const place = await newHub()
    const ran = await plenum(place, ['run', '--', ...PROBE, KEY])
    expect(ran).toMatchObject({ status: 0, stdout: `${VALUE}\n` })
    expect(ran.stderr).toContain(`Airflow reads hub demo (dev) from http://127.0.0.1:${place.port} with role airflow`)
    expectNothingLeft(place)
  })

  it("puts no credentials and no settings of another backend in the command's environment", async () => {
    const place = await newHub()
    const env = { VAULT_TOKEN: 'hvs.mine', AIRFLOW__SECRETS__BACKEND_KWARGS: '{"url":"other"}', KEPT: 'yes' }
    const { stdout } = await plenum(place, ['run', '--', 'env'], { env })
    expect(stdout).toContain('KEPT=yes')
    for (const secret of [
      'hvs.mine',
      '"other"',
      readFileSync(join(place.run, 'credentials/dev/airflow/secret_id'), 'utf8'),
    ])
      expect(stdout).not.toContain(secret)
  })

  it('refuses to replace another backend, but not its own', async () => {
    const place = await newHub()
    const stderrWith = async (env: Record<string, string>) => {
      const ran = await plenum(place, ['run', '-q', '--', 'true'], { env })
      expect(ran.status, ran.stderr).toBe(ran.stderr.includes('[backend-replaced]') ? 1 : 0)
      return ran.stderr
    }
    const vault = { AIRFLOW__SECRETS__BACKEND: 'airflow.providers.hashicorp.secrets.vault.VaultBackend' }
    const own = `cat ${place.run}/credentials/dev/airflow/backend_kwargs.json`
    expect(await stderrWith({ ...vault, AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: own })).toBe('')
    const other = await stderrWith({ ...vault, AIRFLOW__SECRETS__BACKEND_KWARGS: '{"token":"canary"}' })
    expect([other.includes('plenum import vault'), other.includes('canary')]).toEqual([true, false])
    writeFileSync(join(place.home, 'airflow.cfg'), '\uFEFF[workers]\r\nsecrets_backend = own.InConfig\r\n')
    const dotenv = join(place.hub, '.env')
    const lines = `\uFEFFAIRFLOW__SECRETS__BACKEND=own.InEnvFile\r\n${readFileSync(dotenv, 'utf8')}`
    writeFileSync(dotenv, lines, 'utf16le')
    expect(await stderrWith({ AIRFLOW_HOME: place.home })).toMatch(
      /InEnvFile.*\.env.*backend-replaced[^]*InConfig.*airflow\.cfg[^]*plenum import backend/,
    )
    const off = { AIRFLOW__SECRETS__BACKEND: '', AIRFLOW__WORKERS__SECRETS_BACKEND: '' }
    expect(await stderrWith({ AIRFLOW_HOME: place.home, ...off })).toBe('')
    // A file that cannot be decoded might name a backend too.
    writeFileSync(dotenv, '# f\xfcr\n', 'latin1')
    const undecodable = await plenum(place, ['run', '-q', '--', 'true'], { env: {} })
    expect([undecodable.status, undecodable.stderr]).toEqual([1, expect.stringMatching(/\.env:1.*not valid UTF-8/)])
  })

  it("exits with the command's status, and stops the processes that it leaves behind", async () => {
    const place = await newHub()
    const ran = await start(place, ['sh', '-c', 'sleep 600 & echo $!; exit 7']).ended
    expect(ran.status).toBe(7)
    expect(isAlive(Number(ran.stdout))).toBe(false)
    expect((await plenum(place, ['run', '--', 'no-such-program'])).status).toBe(127)
    expect((await plenum(place, ['run', 'true'])).status).toBe(2)
    expectNothingLeft(place)
  })

  it('forwards a signal, and keeps serving until the command has exited', async () => {
    const place = await newHub()
    const script = `trap '"$@"; exit 3' TERM; echo ready; while :; do sleep 0.05; done`
    const started = start(place, ['sh', '-c', script, 'sh', ...PROBE, KEY])
    await vi.waitFor(() => expect(started.stdout()).toBe('ready\n'), WAIT)
    started.child.kill('SIGTERM')
    expect(await started.ended).toMatchObject({ status: 3, stdout: `ready\n${VALUE}\n` })
    expectNothingLeft(place)
  })

  it('removes the login of a killed run on the next run', async () => {
    const place = await newHub()
    const killed = start(place, PROBE)
    await killed.ask(KEY)
    killed.child.kill('SIGKILL')
    await killed.end()
    expect((await plenum(place, ['run', '--', ...PROBE, KEY])).stdout).toBe(`${VALUE}\n`)
    expectNothingLeft(place)
  })

  it('shares one server between runs that start together and exit in any order', async () => {
    const place = await newHub()
    const runs = [start(place, PROBE), start(place, PROBE)]
    for (const one of runs) expect(await one.ask(KEY)).toBe(VALUE)
    const { pid } = JSON.parse(readFileSync(join(place.data, 'server.json'), 'utf8'))
    expect(await plenum(place, ['up', '--detach', '--port', '1'])).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`another command (process ${pid}) runs the server on port`),
    })
    const [owner, other] = runs[0].child.pid === pid ? runs : runs.toReversed()
    expect((await owner.end()).status).toBe(0)
    await vi.waitFor(async () => expect(await other.ask(KEY)).toBe(VALUE), WAIT)
    expect((await other.end()).status).toBe(0)
    expectNothingLeft(place)
  })

  it('leaves a server that was started by `up` running', async () => {
    const place = await newHub()
    await upDetached(place)
    edit(place, 'AAPL,MSFT', 'IBM')
    expect((await plenum(place, ['run', '--', ...PROBE, 'project_trading_symbols'])).stdout).toBe('IBM\n')
    expect((await plenum(place, ['verify'])).status).toBe(0)
  })

  it('uses another port if the usual one is in use, and does not save it', async () => {
    const place = await newHub()
    const other = createServer().listen(place.port, '127.0.0.1')
    onTestFinished(() => void other.close())
    expect((await plenum(place, ['run', '--', ...PROBE, KEY])).stdout).toBe(`${VALUE}\n`)
    expect((await plenum(place, ['import', 'env-file', '.env', '--project', 'trading', '--yes'])).status).toBe(0)
    expect(readFileSync(join(place.data, 'port'), 'utf8')).toBe(`${place.port}\n`)
  })

  it('does not delete entries that are missing from plenum.yaml, for example on another branch', async () => {
    const place = await newHub()
    await plenum(place, ['run', '--', 'true'])
    edit(place, /^ +project_trading_key.*\n/m, '')
    const ran = await plenum(place, ['run', '-q', '--', ...PROBE, KEY])
    expect(ran.stdout).toBe(`${VALUE}\n`)
    expect(ran.stderr).toBe('')
    await upDetached(place)
    expect((await plenum(place, ['apply', '--yes'])).status).toBe(0)
    expect((await plenum(place, ['run', '--', ...PROBE, KEY])).stdout).toBe('404\n')
  })

  it('drops no field, and keeps the copies of an entry that it keeps', async () => {
    const place = await newHub()
    const quota = 'quota: { value: "5", share_with: [trading] }'
    const sales = `{ connections: { db: { conn_type: http, login: ada } }, variables: { ${quota} } }`
    edit(place, 'projects:\n', `teams: apart\nprojects:\n  sales: ${sales}\n`)
    const run = () => plenum(place, ['run', '--project', 'trading', '--', ...PROBE, 'quota'])
    await run()
    for (const removed of [', login: ada', quota]) edit(place, removed, '')
    expect(await run()).toMatchObject({ stdout: '5\n', stderr: expect.not.stringMatching(/db .*login/) })
    expect((await plenum(place, ['show', 'db', '--reveal', 'login'])).stdout).toContain('ada')
  })

  it("requires a team with `teams: apart`, and reads only that team's entries", async () => {
    const place = await newHub()
    edit(place, 'projects:\n', 'teams: apart\nprojects:\n  sales: { variables: { quota: "5" } }\n')
    const refused = await plenum(place, ['run', '--', 'true'])
    expect(refused).toMatchObject({ status: 2, stderr: expect.stringContaining('projects: sales, trading') })
    expect((await plenum(place, ['run', '--project', 'sales', '--', ...PROBE, 'quota', KEY])).stdout).toBe('5\n404\n')
  })
})

describe('a hub with `store`', () => {
  it('also starts its server for exec and env, even when another program is using its port', async () => {
    const place = newPlace()
    edit(
      place,
      'projects:\n  trading:\n',
      'store: demo-1\nprojects:\n  trading:\n    secrets: { api: { key: { env: TRADING_KEY } } }\n',
    )
    expect(await plenum(place, ['exec', '--', 'printenv', 'API_KEY'])).toMatchObject({
      status: 0,
      stdout: `${VALUE}\n`,
    })
    const store = join(place.home, '.local/share/plenum/stores/demo-1')
    const port = await findStablePorts(1)
    writeFileSync(join(store, 'port'), `${port}\n`)
    const other = createServer().listen(port, '127.0.0.1')
    onTestFinished(() => void other.close())
    expect((await plenum(place, ['env', '--reveal'])).stdout).toContain(VALUE)
    expect(existsSync(join(store, 'server.json'))).toBe(false)
  })
})

describe("the command's Python", () => {
  it('without the provider fails with install instructions before anything is started', async () => {
    const place = newPlace()
    const script = (name, text) => writeFileSync(join(place.home, name), text, { mode: 0o755 })
    script('python3', '#!/bin/sh\necho \'{"airflow": "2.10.5", "provider": null}\'\n')
    script('airflow', `#!${join(place.home, 'python3')}\n`)
    const ran = await plenum(place, ['run', '--', 'airflow', 'standalone'], { env: { PATH: place.home } })
    expect(ran.status).toBe(1)
    expect(ran.stderr).toContain('python3 -m pip install apache-airflow==2.10.5 apache-airflow-providers-hashicorp')
    expect(existsSync(place.run)).toBe(false)

    script('python3', '#!/bin/sh\necho \'{"airflow": "2.10.5+astro.1", "provider": "3.8.0"}\'\n')
    script('airflow', '#!/bin/sh\n$AIRFLOW__SECRETS__BACKEND_KWARGS_CMD\n')
    script('python', readFileSync(join(place.home, 'python3')))
    const env = { PATH: `${place.home}:${process.env['PATH']}` }
    const { stdout } = await plenum(place, ['run', '--', 'airflow'], { env })
    // Provider 4.8, which plenum.yaml declares, would be passed this keyword argument.
    expect(Object.keys(JSON.parse(stdout))).not.toContain('use_team_secrets_path')
  })

  it('may have a provider that reads only one folder, unless entries are shared with all teams', async () => {
    const place = await newHub()
    edit(place, 'projects:\n', 'teams: apart\nprojects:\n')
    const python = join(place.home, 'python')
    const probe = `echo '{"airflow": "2.11.2", "provider": "4.7.1"}'`
    writeFileSync(python, `#!/bin/sh\nif [ "$1" = -c ]; then ${probe}; else exec "$@"; fi\n`, { mode: 0o755 })
    expect((await plenum(place, ['run', '--', python, ...PROBE, KEY])).stdout).toBe(`${VALUE}\n`)
    edit(place, '"AAPL,MSFT"', '{ value: AAPL, shared: true }')
    const refused = await plenum(place, ['run', '--', python, 'true'])
    expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining('airflow-provider-old') })
  })

  it('gets the keyword arguments in a variable if its Airflow cannot read them from a file', async () => {
    const place = await newHub()
    edit(place, 'version: "3.3", provider: "4.8"', 'version: "2.5", provider: "3.3"')
    const { stdout } = await plenum(place, ['run', '--', 'printenv', 'AIRFLOW__SECRETS__BACKEND_KWARGS'])
    expect(JSON.parse(stdout)).toMatchObject({ auth_type: 'approle', secret_id: expect.any(String) })
  })

  it('causes exit status 127 and install instructions if Airflow is missing', async () => {
    const place = newPlace()
    const ran = await plenum(place, ['run', '--', 'airflow', 'standalone'], { env: { PATH: place.home } })
    expect(ran).toMatchObject({ status: 127, stderr: expect.stringContaining("pip install 'apache-airflow==3.3.*'") })
  })
})

describe('plenum run on an external Vault', () => {
  /**
   * Creates a second checkout whose `dev` environment uses the first checkout's server. The returned `token` has the
   * `operator` role.
   */
  async function remoteHub() {
    const server = await newHub()
    await upDetached(server)
    const address = `http://127.0.0.1:${server.port}`
    const post = async (path, body, token = '') =>
      (
        await fetch(`${address}/v1/${path}`, {
          method: 'POST',
          body: JSON.stringify(body),
          headers: { 'X-Vault-Token': token },
        })
      ).text()
    const [store] = readdirSync(join(server.home, 'config/plenum/credentials'))
    const file = (name) => readFileSync(join(server.home, 'config/plenum/credentials', store, 'operator', name), 'utf8')
    const login = await post('auth/approle/login', { role_id: file('role_id'), secret_id: file('secret_id') })
    const place = newPlace()
    edit(place, 'vault: embedded', `vault: { address: "${address}" }`)
    return { place, token: JSON.parse(login).auth.client_token }
  }

  it("uses the user's login without `.env`, applies nothing, and reports a missing login", async () => {
    const { place, token } = await remoteHub()
    rmSync(join(place.hub, '.env'))
    edit(place, 'AAPL,MSFT', 'IBM')
    const none = await plenum(place, ['run', '--', 'echo', 'started'])
    expect(none).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('login') })
    const ran = await plenum(place, ['run', '--', ...PROBE, 'project_trading_symbols'], { env: { VAULT_TOKEN: token } })
    expect(ran).toMatchObject({ status: 0, stdout: 'AAPL,MSFT\n' })
    expect(ran.stderr).toContain('with the credentials of the operator role (from VAULT_TOKEN)')
    expectNothingLeft(place)
  })

  it("prefers Airflow's role, and does not fall back to the user's login when Vault rejects the role", async () => {
    const { place, token } = await remoteHub()
    const env = { VAULT_TOKEN: token }
    expect((await plenum(place, ['up', '--yes'], { env })).status).toBe(0)
    expect((await plenum(place, ['run', '--', 'true'], { env })).stderr).toContain('with role airflow')
    writeFileSync(join(place.run, 'credentials/dev/airflow/secret_id'), 'revoked')
    expect(await plenum(place, ['run', '--', 'echo', 'started'], { env })).toMatchObject({ status: 1, stdout: '' })
  })
})
