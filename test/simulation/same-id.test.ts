import { expect, it } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { startWorld } from './test-world.helper.ts'

it("keeps a team's entry when another team's entry with its id is deleted while leaving `teams: apart`", async () => {
  const world = await startWorld()
  const { alice: at, hub } = world
  const { prod } = world.vaults
  const data = { conn_type: 'http', password: `${CANARY}own` }
  const path = 'airflow/connections/trading/payroll'
  const custom_metadata = { 'managed-by': 'plenum', hub, project: 'trading', source: 'ui', 'plenum-version': '1' }
  await prod.request('POST', `${hub}/data/${path}`, { data })
  await prod.request('POST', `${hub}/metadata/${path}`, { custom_metadata })
  const [before, declaration] = [at.declaration, at.declaration]
  const payroll = { conn_type: 'http', password: { generate: {} } }
  Object.assign(declaration.projects['analytics']?.connections ?? {}, { payroll })
  at.declaration = declaration
  expect((await world.run({ at, line: 'apply -e prod --yes' })).status).toBe(0)

  at.declaration = { ...before, teams: 'moving' }
  const { status, output } = await world.run({ at, line: 'apply -e prod --yes --overwrite' })
  const contents = await world.contents('prod')
  const served = ['', 'trading/', 'analytics/'].map((team) => contents.get(`airflow/connections/${team}payroll`)?.live)
  expect([status, ...served], output).toEqual([0, data, data, undefined])
})
