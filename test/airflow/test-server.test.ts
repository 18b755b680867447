/**
 * Checks that a real Airflow reads from a `plenum/testing` server, using the environment variables that the server
 * provides. Airflow must find the hub's placeholders and the values that the test passed.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { AIRFLOW_LINES, environmentOf, pythonOf, run } from './airflow.helper.ts'

const home = mkdtempSync(join(tmpdir(), 'plenum-test-server-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))

const PROGRAM = `
import json
from airflow.configuration import ensure_secrets_loaded
backend = ensure_secrets_loaded()[0]
broker = backend.get_connection("project_trading_broker")
print("ANSWER" + json.dumps([
    type(backend).__name__, broker.host, broker.password, backend.get_connection("project_trading_orders").host,
    backend.get_variable("project_trading_symbols"), backend.get_variable("project_trading_unknown"),
    backend.get_config("planned"),
]))
`

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  it('reads from a test server with the environment variables that the server provides', async () => {
    await using server = await startTestServer({
      hub: join(import.meta.dirname, '../../examples/hub'),
      secrets: {
        connections: { project_trading_orders: 'postgres://u:p@127.0.0.1/x' },
        configs: { planned: 'a value' },
      },
    })
    const env = { ...environmentOf(home), ...(await server.env('airflow')) }
    const { status, out, errors } = await run(pythonOf(line), ['-c', PROGRAM], { cwd: home, env })
    expect({ status, errors: status === 0 ? '' : errors.slice(-2000) }).toEqual({ status: 0, errors: '' })
    expect(JSON.parse(/^ANSWER(.*)$/m.exec(out)?.[1] ?? '')).toEqual([
      'VaultBackend',
      'https://broker.example.com',
      'placeholder-BROKER_PASSWORD',
      '127.0.0.1',
      'AAPL,MSFT,NVDA',
      null,
      'a value',
    ])
    const readers = server.auditEntries({ path: 'secret/data/*', type: 'response' })
    expect(new Set(readers.map(({ auth }) => auth?.metadata?.['role_name']))).toEqual(
      new Set(['plenum-example-hub-airflow']),
    )
  })
})
