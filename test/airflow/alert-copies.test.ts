/** The copies that a running Airflow keeps of the alerts' entries. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { AIRFLOW_LINES, environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startSealableHub } from './sealable.helper.ts'

const hubText = (line: string, address: string) => `version: 1
hub: quay
airflow:
  version: "${line}"
  provider: "${line === '3.4' ? '4.8' : '4.7.1'}"
  backend: plenum
  alerts: [pager, only_in_production]
environments:
  dev: { vault: { address: "${address}" }, airflow_location: { command: ["${pythonOf(line)}"] } }
projects:
  shop:
    connections:
      pager: { conn_type: http, host: right, password: { generate: {} } }
`

it.each(AIRFLOW_LINES)('Airflow %s gives a copy only to an alert in an outage', { timeout: 900_000 }, async (line) => {
  const hub = await startSealableHub(line, hubText)
  onTestFinished(() => hub.close())
  const env = { ...environmentOf(join(hub.folder, 'airflow')), ...hub.settings, AIRFLOW__PLENUM__RETRY_SECONDS: '0' }
  expect((await run(pythonOf(line), inTurn(MIGRATE), { env })).status).toBe(0)
  // By its last two arguments, `verify` takes it for a component.
  const start = () => {
    const words = [join(import.meta.dirname, 'ask_as_alert.py'), 'airflow', 'scheduler']
    const child = spawn(pythonOf(line), words, { env, stdio: ['pipe', 'pipe', 'ignore'] })
    onTestFinished(() => void child.kill())
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    return async (command: string) => {
      child.stdin.write(`${command}\n`)
      for (let next = await lines.next(); !next.done; next = await lines.next())
        if (next.value.startsWith('answer ')) return next.value.slice('answer '.length)
      return 'exited'
    }
  }
  const early = start()
  expect(await early('environment')).toBe('clean')
  const server = start()
  await server('as_task')

  await hub.seal()
  const late = start()
  expect([await early('as_task'), await early('as_alert'), await early('in_child'), await late('as_alert')]).toEqual([
    'VaultLookupError',
    'right',
    'right',
    'VaultLookupError',
  ])
  expect(await server('for_worker')).toBe('right after 1 request')
  await hub.unseal()
  await late('after_fork')
  await hub.seal()
  expect(await late('as_alert')).toBe('right')

  await hub.unseal()
  const verify = () => hub.attempt(['verify', '--trust'], env)
  expect(await verify()).toMatchObject({ status: 0 })
  await hub.api('secret/data/airflow/connections/pager', { data: { conn_type: 'http', host: 'new' } })
  const { status, out, errors } = await verify()
  expect([status, out + errors]).toEqual([1, expect.stringContaining('started before connection pager changed')])
  await hub.api('secret/data/airflow/connections/pager', undefined, 'DELETE')
  expect(await early('as_task')).toBe('AirflowNotFoundException')
})
