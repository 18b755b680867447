/** Lookups of another spelling of an entry's ID, in a real Airflow with Plenum's backend. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BACKEND } from '../../src/airflow/settings.ts'
import { AIRFLOW_LINES, type AirflowLine, environmentOf, pythonOf } from './airflow.helper.ts'
import { type SealableHub, startSealableHub } from './sealable.helper.ts'
import { startEvaluator } from './evaluate.helper.ts'

vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 })

const hubText = (line: AirflowLine, address: string) => `version: 1
hub: quay
airflow: { version: "${line}", provider: "${line === '3.4' ? '4.8' : '4.7.1'}", backend: plenum }
environments:
  dev: { vault: { address: "${address}" }, airflow_location: { command: ["${pythonOf(line)}"] } }
projects:
  shop:
    connections:
      Broker: { conn_type: http, host: right } # plenum: case-insensitive
    variables:
      Tide_Key: right # plenum: case-insensitive
      spare: right # plenum: case-insensitive
      broker: right
      mode: right
`
const DAG = `from airflow import DAG
from airflow.models import Variable
with DAG("tides"):
    Variable.get("TIDE_KEY"), Variable.get("MODE")
`
const VARIABLES = 'secret/data/airflow/variables'
const failure = (cause: string) => expect.stringMatching(new RegExp(`^VaultLookupError: .*${cause}`))

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let hub: SealableHub
  let env: Record<string, string>
  let worker: ReturnType<typeof startEvaluator>

  const list = () => join(hub.roleFolder, 'plenum_airflow/case_insensitive.json')
  function hideList(): void {
    renameSync(list(), `${list()}.hidden`)
    onTestFinished(() => renameSync(`${list()}.hidden`, list()))
  }

  async function run(args: string[], more = {}) {
    const { status, out, errors } = await hub.attempt([...args, '--trust'], { ...env, ...more })
    return { status, text: (out + errors).replaceAll(/\s+/g, ' ') }
  }

  beforeAll(async () => {
    hub = await startSealableHub(line, hubText)
    mkdirSync(join(hub.folder, 'logs'))
    mkdirSync(join(hub.folder, 'dags'))
    writeFileSync(join(hub.folder, 'dags/tides.py'), DAG)
    env = {
      ...environmentOf(hub.folder),
      ...hub.settings,
      AIRFLOW__PLENUM__RETRY_SECONDS: '0',
      AIRFLOW_VAR_MODE: 'next source',
      AIRFLOW_VAR_BROKER: 'next source',
      AIRFLOW_VAR_SPARE: 'next source',
    }
    worker = startEvaluator(line, env)
  })
  afterAll(async () => {
    await worker.stop()
    await hub.close()
  })

  it('answers any spelling of a marked entry, with one more request', async () => {
    for (const key of ['tide_key', 'TIDE_KEY'])
      expect(await worker.ask(`Variable.get("${key}"), [path for path in sent if "/data/" in path]`)).toEqual([
        'right',
        [`/v1/${VARIABLES}/${key}`, `/v1/${VARIABLES}/Tide_Key`],
      ])
    expect(await worker.ask('[(one.conn_id, one.host) for one in [connection("BROKER")]]')).toEqual([
      ['BROKER', 'right'],
    ])
  })

  it('never reads an unmarked entry under another spelling, even if the other kind has a marked one', async () => {
    for (const key of ['MODE', 'BROKER'])
      expect(await worker.ask(`Variable.get("${key}"), sent`)).toEqual(['next source', [`/v1/${VARIABLES}/${key}`]])
  })

  it('prefers the exact entry, also in `why`', async () => {
    await hub.api(`${VARIABLES}/tide_key`, { data: { value: 'exact' } })
    onTestFinished(async () => void (await hub.api('secret/metadata/airflow/variables/tide_key', undefined, 'DELETE')))
    expect(await worker.ask('Variable.get("tide_key")')).toBe('exact')
    expect((await run(['why', 'tide_key', '--no-airflow'])).text).not.toContain('case-insensitive')
  })

  it('takes the list from a setting if the package has none', async () => {
    const listed = readFileSync(list(), 'utf8').trim()
    hideList()
    const set = `os.environ.update(AIRFLOW__PLENUM__CASE_INSENSITIVE=${JSON.stringify(listed)})`
    expect(await worker.ask(`in_tasks(r'''${set} or Variable.get("tide_key")''')`)).toEqual(['right'])
  })

  it('passes `verify` and `why` for a marked entry only', async () => {
    const verified = await run(['verify'])
    expect(verified.status, verified.text).toBe(0)
    expect(verified.text).toContain('1 used by DAGs but not defined: MODE')
    const why = await run(['why', 'TIDE_KEY'])
    expect(why).toEqual({ status: 0, text: expect.stringContaining('Tide_Key is marked as case-insensitive') })
    expect((await run(['why', 'variable:Mode', '--no-airflow'])).status).toBe(1)
  })

  it("fails `verify` and `why` if Airflow has the provider's class", async () => {
    const provider = { AIRFLOW__SECRETS__BACKEND: BACKEND }
    expect(await run(['verify'], provider)).toEqual({ status: 1, text: expect.stringContaining('TIDE_KEY') })
    expect((await run(['why', 'TIDE_KEY'], provider)).status).toBe(1)
  })

  it('fails in an outage that starts between the two reads', async () => {
    const outage = `(_ for _ in ()).throw(requests.ConnectionError()) if request.path_url.endswith("/spare") else send(self, request, **more)`
    const cut = `setattr(requests.Session, "send", lambda self, request, **more: ${outage})`
    expect(await worker.ask(`in_tasks('${cut} or Variable.get("SPARE")')`)).toEqual([failure('is unreachable')])
  })

  it('goes on to the next source if the marked entry is deleted, and fails if it is revoked', async () => {
    await hub.api(`${VARIABLES}/spare`, undefined, 'DELETE')
    expect(await worker.ask('Variable.get("SPARE")')).toBe('next source')
    await hub.api(`${VARIABLES}/spare`, { data: { value: 'right' } })
    await hub.plenum('revoke', 'spare', '--yes')
    expect(await worker.ask('Variable.get("SPARE")')).toEqual(failure('denied the read of airflow/variables/spare'))
  })

  it('does not replace a revoked exact entry with a marked one', async () => {
    await hub.api(`${VARIABLES}/tide_key`, { data: { value: 'exact' } })
    await hub.plenum('revoke', 'variable:tide_key', '--yes')
    expect(await worker.ask('Variable.get("tide_key")')).toEqual(
      failure('denied the read of airflow/variables/tide_key'),
    )
  })
})
