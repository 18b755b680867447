/**
 * Tests some of the calls that `plenum server test` accepts. test/python covers the others through the pytest plugin.
 */
import { expect, it } from 'vitest'
import { Calls } from '../../src/testing/calls.ts'

const HUB = `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
teams: apart
projects:
  shop: { variables: { region: { value: north, shared: true } } }
`

it('responds to invalid calls without quoting them, and continues', async () => {
  const calls = new Calls(() => HUB)
  expect(await calls.respond('{"password": hunter2')).toEqual({ error: 'the call is not valid JSON' })
  expect(await calls.respond('{"call": "hunter2"}')).toEqual({ error: expect.not.stringContaining('hunter2') })
  expect(await calls.respond('{"call": "env"}')).toEqual({ error: 'no server is running: call `start` first' })
})

it('also writes a value to the copies that other teams read', async () => {
  const calls = new Calls(() => HUB)
  const call = async (name: string, argument?: unknown) =>
    ((await calls.respond(JSON.stringify({ call: name, argument }))) as { result: never }).result
  try {
    const address: string = await call('start')
    await call('put', { variables: { region: 'south' } })
    const { VAULT_TOKEN: token }: { VAULT_TOKEN: string } = await call('env')
    for (const folder of ['shop', 'shared']) {
      const url = `${address}/v1/secret/data/airflow/variables/${folder}/region`
      const response = await fetch(url, { headers: { 'X-Vault-Token': token } })
      expect(await response.json()).toMatchObject({ data: { data: { value: 'south' } } })
    }
  } finally {
    await calls.stop()
  }
})
