/** A write to Airflow's database takes effect or is refused, from the CLI, a task and the REST API. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { AIRFLOW_LINES, environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { type SealableHub, startSealableHub } from './sealable.helper.ts'

vi.setConfig({ testTimeout: 400_000, hookTimeout: 400_000 })

const OF_VARIABLE = /Not saved.*`plenum set variable:mode.*`plenum remove variable:mode --to-database/
const OF_CONNECTION = /Not saved.*`plenum edit connection:broker/
const [OLD_KEY, NEW_KEY] = ['A', 'B'].map((letter) => `${letter.repeat(42)}A=`)

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let hub: SealableHub
  let env: Record<string, string>
  let password: string

  async function airflow(commands: string[][], more = {}) {
    const { status, out, errors } = await run(pythonOf(line), inTurn(...commands), { env: { ...env, ...more } })
    return { status, text: out + errors }
  }
  async function succeed(commands: string[][], more = {}) {
    const { status, text } = await airflow(commands, more)
    expect(status, text.slice(-3000)).toBe(0)
    return text
  }
  function rows(): string[] {
    using database = new DatabaseSync(join(hub.folder, 'airflow.db'))
    const select = 'SELECT key AS id FROM variable UNION SELECT conn_id FROM connection ORDER BY id'
    return database
      .prepare(select)
      .all()
      .map(({ id }) => String(id))
  }
  const addBroker = (secret: string) =>
    `connections add broker --conn-type generic --conn-host right --conn-port 8080 --conn-password=${secret}`.split(' ')

  beforeAll(async () => {
    hub = await startSealableHub(line)
    password = 'kept-in-vault'
    const data = { conn_type: 'generic', host: 'right', port: 8080, password }
    await hub.api('secret/data/airflow/connections/broker', { data })
    await hub.api('secret/data/airflow/connections/http_default', { data })
    cpSync(join(import.meta.dirname, 'writing_dag.py'), join(hub.folder, 'dags/writing.py'))
    const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(hub.folder)
    env = { ...base, ...hub.settings, AIRFLOW__PLENUM__RETRY_SECONDS: '0', AIRFLOW__CORE__FERNET_KEY: OLD_KEY }
    await succeed([[...MIGRATE]])
  })
  afterAll(() => hub.close())

  it('refuses another value from the CLI, with the command to run, and stores no row', async () => {
    writeFileSync(join(hub.folder, 'variables.json'), '{"mode": "kanary"}')
    writeFileSync(join(hub.folder, 'connections.json'), '{"broker": "generic://:kanary@right:8080"}')
    for (const [command, reason] of [
      [['variables', 'set', 'mode', 'kanary'], OF_VARIABLE],
      [['variables', 'import', join(hub.folder, 'variables.json')], OF_VARIABLE],
      [['variables', 'delete', 'mode'], /Not deleted.*`plenum remove variable:mode/],
      [addBroker('kanary'), OF_CONNECTION],
      [['connections', 'import', join(hub.folder, 'connections.json')], OF_CONNECTION],
    ] as const) {
      const { status, text } = await airflow([[...command]])
      expect({ status, text }).toEqual({ status: 1, text: expect.stringMatching(reason) })
      expect(text).not.toMatch(/kanary|VaultWriteError|Successfully added/)
    }
    expect(rows()).toEqual([])
  })

  it("accepts the value that Vault has, as a start script repeats it, and Airflow's own rows", async () => {
    await succeed([addBroker(password), ['variables', 'set', 'mode', 'right'], ['variables', 'set', 'day', '1']])
    expect(rows()).toEqual(['broker', 'day', 'mode'])
    const said = await succeed([
      ['connections', 'delete', 'broker'],
      ['variables', 'delete', 'mode'],
      ['variables', 'delete', 'day'],
    ])
    expect(said.match(/(?<=only a row.*plenum remove )[\w:]+/g)).toEqual(['connection:broker', 'variable:mode'])
    expect(rows()).toEqual([])
  })

  it("fails a task's write that the next task would not see", async () => {
    await succeed([['dags', 'test', 'writing']])
    expect(JSON.parse(readFileSync(join(hub.folder, 'outcomes.json'), 'utf8'))).toEqual({
      other: expect.stringMatching(OF_VARIABLE),
      same: null,
      own: { day: 2 },
      old_row: null,
      no_row: expect.stringMatching(/Not deleted.*`plenum remove variable:mode/),
    })
    expect(rows()).toEqual(['cursor'])
  })

  it('refuses through the REST API, and leaves its own rows editable', async () => {
    const server = await startApiServer(line, hub.folder, { env, apps: 'core' })
    onTestFinished(() => server.stop())
    for (const [path, body] of [
      ['variables', { key: 'mode', value: 'kanary' }],
      ['connections', { connection_id: 'broker', conn_type: 'http', password: 'kanary' }],
    ] as const) {
      const answer = await server.send('POST', path, body)
      expect([answer.status, await answer.text()]).toEqual([409, expect.stringMatching(/Vault.*`plenum /)])
    }
    await server.request('PATCH', 'variables/cursor', { key: 'cursor', value: '3' })
    await server.request('DELETE', 'variables/cursor')
    expect(rows()).toEqual([])
  })

  it('refuses a write while Vault cannot say what it has, but deletes a row', async () => {
    await succeed([['variables', 'set', 'day', '1']])
    await hub.seal()
    onTestFinished(hub.unseal)
    const withoutKeys = {
      PLENUM_SKIP_ENV_VARS: '*',
      AIRFLOW__API_AUTH__JWT_SECRET: 'x',
      AIRFLOW__WEBSERVER__SECRET_KEY: 'x',
    }
    const { status, text } = await airflow([['variables', 'set', 'day', '2']], withoutKeys)
    expect({ status, text }).toEqual({ status: 1, text: expect.stringMatching(/plenum: Not saved.*is sealed/) })
    await succeed([['variables', 'delete', 'day']], withoutKeys)
    expect(rows()).toEqual([])
  })

  it("lets Plenum's undo, a new Fernet key and Airflow's default connections through", async () => {
    await succeed([addBroker('old'), ['variables', 'set', 'mode', 'old']], { PLENUM_WRITES_ROWS: '1' })
    await succeed([['rotate-fernet-key'], ['connections', 'create-default-connections']], {
      AIRFLOW__CORE__FERNET_KEY: `${NEW_KEY},${OLD_KEY}`,
    })
    expect(rows()).toEqual(expect.arrayContaining(['broker', 'http_default', 'mode']))
  })
})
