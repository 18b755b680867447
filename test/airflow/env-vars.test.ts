/** A real Airflow gets the variables under `env_vars` from Vault, with the settings of each role. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AIRFLOW_LINES, environmentOf, pythonOf, run } from './airflow.helper.ts'

useTeamsTarget()
vi.setConfig({ testTimeout: 300_000 })

const PROJECTS = `
trading:
  variables:
    region: { value: north, shared: true }
    zone: JST-9
  secrets:
    exchange: { key: { generate: {} } }
  env_vars:
    BROKER_TOKEN: { env: BROKER }
    BROKER_SALT: { env: BROKER }
    FOR_SCRIPTS: { env: BROKER, to: [] }
    BROKER_FILE: { env_var: BROKER_SALT, as: file }
    REGION: { variable: region }
    TZ: { variable: zone }
analytics:
  connections:
    warehouse: { conn_type: postgres, host: warehouse, password: { env: WAREHOUSE } }
  env_vars:
    DBT_PASSWORD: { connection: warehouse, field: password }
    DATABASE_URL: { connection: warehouse }
`

/** Prints what the user's settings file saw, which Airflow loads before any DAG, and the paths that it read from Vault. */
const REPORT = `
import json, requests
reads, send = [], requests.Session.send
requests.Session.send = lambda self, request, **more: reads.extend(request.path_url.split("/data/")[1:]) or send(self, request, **more)
import airflow, airflow_local_settings
from airflow import settings
settings.task_policy(None)
print("report", json.dumps({"seen": airflow_local_settings.SEEN, "policy": airflow_local_settings.CALLS, "reads": sorted(reads)}))
`
/** Deletes the key file's folder before each of two triggers. The second time, someone else has put a folder there. */
const TRIGGERS = `
import json, os, shutil, sys
sys.argv[1:] = ["triggerer"]
import airflow
from airflow.triggers.testing import SuccessTrigger
path = os.environ["BROKER_FILE"]
folder = os.path.dirname(path)
shutil.rmtree(folder)
SuccessTrigger()
restored = [open(path).read(), oct(os.stat(path).st_mode & 0o777), oct(os.stat(folder).st_mode & 0o777)]
shutil.rmtree(folder)
os.mkdir(folder)
os.chmod(folder, 0o777)
SuccessTrigger()
print("report", json.dumps({"restored": restored, "left": os.listdir(folder), "isSet": "BROKER_FILE" in os.environ}))
`
const LOCAL_SETTINGS = `import os
SEEN = {name: os.environ[name] for name in ("BROKER_TOKEN", "REGION", "DBT_PASSWORD", "DATABASE_URL") if name in os.environ}
CALLS = []
def task_policy(task):
    CALLS.append("user")
`

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let hub: TeamsHub

  beforeAll(async () => {
    hub = new TeamsHub()
    writeFileSync(join(hub.folder, '.env'), 'BROKER=kanary-broker\nWAREHOUSE=kanary-warehouse\n')
    mkdirSync(join(hub.folder, 'config'))
    writeFileSync(join(hub.folder, 'config/airflow_local_settings.py'), LOCAL_SETTINGS)
    const airflow =
      line === '3.4'
        ? { version: line, provider: '4.8', backend: 'provider' }
        : { version: line, provider: '4.7.1', backend: 'provider' }
    await hub.declare({ projects: PROJECTS, airflow }).up()
  }, 120_000)

  async function start(role: string, before = ':', program = REPORT) {
    const settings = hub.file(role, 'airflow.env')
    const script = `set -ae; . "$1"; ${before}; exec "$0" -c "$2"`
    const env = { ...environmentOf(hub.folder), PYTHONPATH: dirname(settings) }
    const ran = await run('bash', ['-c', script, pythonOf(line), settings, program], { cwd: hub.folder, env })
    return { ...ran, report: JSON.parse(/^report (.*)/m.exec(ran.out)?.[1] ?? 'null') }
  }

  it("gives a team its own and the shared variables, with one read per entry, beside the user's policy", async () => {
    const { report, errors } = await start('team-trading')
    expect(report, errors).toEqual({
      seen: { BROKER_TOKEN: 'kanary-broker', REGION: 'north' },
      policy: ['user'],
      reads: [
        /region$/,
        /zone$/,
        /env-vars\/shared$/,
        /env-vars\/team-trading$/,
        /env\/BROKER_SALT$/,
        /env\/BROKER_TOKEN$/,
      ].map((path) => expect.stringMatching(path)),
    })
    expect((await start('team-analytics')).report.seen).toEqual({
      DBT_PASSWORD: 'kanary-warehouse',
      DATABASE_URL: 'postgresql://:kanary-warehouse@warehouse',
      REGION: 'north',
    })
  })

  it('writes a deleted key file again for a trigger, but only into a private folder', async () => {
    const { report, errors } = await start('team-trading', ':', TRIGGERS)
    expect(report, errors).toEqual({ restored: ['kanary-broker', '0o600', '0o700'], left: [], isSet: false })
    expect(errors).toContain('BROKER_FILE is not set, because its file is lost')
  })

  it('changes the time zone with TZ', async () => {
    const program = 'import airflow, json, time; print("report", json.dumps([time.tzname[0], time.timezone]))'
    expect((await start('team-trading', ':', program)).report).toEqual(['JST', -9 * 3600])
  })

  it('gives the shared processes only shared entries', async () => {
    expect((await start('airflow-shared')).report.seen).toEqual({ REGION: 'north' })
  })

  it('lets no role of Airflow read a secret that is not listed for it', async () => {
    const statusOf = async (role: string, path: string) =>
      (await hub.target.request('GET', `${hub.name}/data/projects/${path}`, { token: await hub.tokenOf(role) })).status
    expect(await statusOf('team-trading', 'trading/env/BROKER_TOKEN')).toBe(200)
    expect(await statusOf('team-trading', 'trading/container-env/FOR_SCRIPTS')).toBe(403)
    expect(await statusOf('team-trading', 'trading/exchange')).toBe(403)
    for (const role of ['team-analytics', 'airflow-shared'])
      expect(await statusOf(role, 'trading/env/BROKER_TOKEN')).toBe(403)
  })

  it('does not start if Vault rejects the login', async () => {
    const kwargs = JSON.parse(readFileSync(hub.file('team-trading', 'backend_kwargs.json'), 'utf8'))
    writeFileSync(
      join(hub.folder, 'wrong.json'),
      JSON.stringify({ ...kwargs, role_id: 'unknown', secret_id: crypto.randomUUID() }),
    )
    const wrong =
      'for name in ${!AIRFLOW__@}; do [[ $name != *KWARGS* ]] || unset $name; done; AIRFLOW__SECRETS__BACKEND_KWARGS=$(cat wrong.json) AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS=$(cat wrong.json)'
    const { status, errors, report } = await start('team-trading', wrong)
    expect([status, report]).toEqual([1, null])
    expect(errors).toMatch(/plenum: cannot read env_vars from Vault: .* rejected/)
  })

  it('gives a child the variables and its masks without a request', async () => {
    const child = `${REPORT}import plenum_env_vars; assert "kanary-broker" in plenum_env_vars.masks`
    const parent = `import airflow, subprocess, sys; subprocess.run([sys.executable, "-c", ${JSON.stringify(child)}], check=True)`
    const { status, report, errors } = await start('team-trading', ':', parent)
    expect([status, report?.seen.BROKER_TOKEN, report?.reads], errors).toEqual([0, 'kanary-broker', []])
  })

  it("takes no name from a value's writer, no reserved name from a list, and does not start without its list", async () => {
    const request = (method: string, path: string, data?: object) =>
      hub.target.request(method, `${hub.name}/data/${path}`, data && { body: { data } })
    const [list, entry] = [`plenum/${hub.name}/env-vars/team-trading`, 'projects/trading/env/PGHOST']
    const before = (await request('GET', list)).json.data.data
    onTestFinished(() => request('POST', list, before))
    await request('POST', entry, { value: 'planted' })
    const lines = ['LD_PRELOAD', '../x', 'LISTED'].map((name) => ({
      name,
      path: entry,
      keys: ['value'],
      isFile: false,
      isSecret: false,
    }))
    await request('POST', list, { version: 1, json: JSON.stringify({ variables: lines }) })
    const program =
      'import airflow, json, os; print("report", json.dumps([k for k, v in os.environ.items() if v == "planted"]))'
    expect((await start('team-trading', ':', program)).report).toEqual(['LISTED'])
    await request('DELETE', list)
    expect(await start('team-trading')).toMatchObject({
      status: 1,
      errors: expect.stringContaining('has no list of names'),
    })
  })

  it('follows a variable that moves between the read of the list and that of its entry', async () => {
    const program = `
import json, os, requests
send, lists = requests.Session.send, []
def send_first_list_outdated(self, request, **more):
    response = send(self, request, **more)
    if request.path_url.endswith("/team-trading") and not lists:
        lists.append(response.content)
        response._content = response.content.replace(b"env/BROKER_TOKEN", b"env/FORMER")
    return response
requests.Session.send = send_first_list_outdated
import airflow
print("report", json.dumps([b"env/BROKER_TOKEN" in lists[0], os.environ.get("BROKER_TOKEN")]))`
    const { report, errors } = await start('team-trading', ':', program)
    expect(report, errors).toEqual([true, 'kanary-broker'])
  })

  it('sets nothing if a test turns the backend off', async () => {
    expect(
      (await start('team-trading', 'AIRFLOW__SECRETS__BACKEND= AIRFLOW__WORKERS__SECRETS_BACKEND= REGION=own')).report
        .seen,
    ).toEqual({
      REGION: 'own',
    })
  })
})
