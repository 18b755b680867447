/** A real Airflow reads the hub that each release stored, with that release's files and then with today's. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { plenum, usePlaces } from '../support/hub-place.helper.ts'
import { RELEASES, unpackRelease } from '../support/release-sample.helper.ts'
import { runProgram } from './program.helper.ts'

usePlaces()

it.for(RELEASES)('reads the hub of %s', async (version) => {
  const place = await unpackRelease(version)
  const hasTeams = existsSync(join(place.run, 'credentials/dev/team-docks'))
  const settingsIn = (run: string): string =>
    join(run, hasTeams ? 'credentials/dev/team-docks/airflow.env' : 'airflow.env')
  // An Airflow on another machine keeps its copy of the release's files.
  const copy = join(place.home, 'copy')
  cpSync(place.run, copy, { recursive: true })
  writeFileSync(settingsIn(copy), readFileSync(settingsIn(copy), 'utf8').replaceAll(place.run, copy))
  for (const args of [
    ['upgrade', '--yes'],
    ['up', '--detach'],
  ])
    expect(await plenum(place, args)).toMatchObject({ status: 0 })

  const order = {
    connections: ['docks_api', ...(hasTeams ? [] : ['cranes_db'])],
    variables: ['docks_region', 'docks_token'],
  }
  const lookUp = async (run: string) =>
    JSON.parse(await runProgram('3.4', 'read_sample.py', order, { sourced: settingsIn(run) }))
  const values = {
    docks_api: 'made-up-api-dev',
    ...(!hasTeams && { cranes_db: 'made-up-db-dev-3' }),
    docks_region: 'north',
    docks_token: version === '0.1.0' ? 'made-up-token-dev-1' : 'made-up-token-dev-2',
  }
  expect(await lookUp(copy)).toMatchObject(values)
  // Where adopt edited airflow.cfg, Airflow is started without Plenum's variables.
  if (existsSync(join(place.hub, 'airflow.cfg')))
    expect(JSON.parse(await runProgram('3.4', 'read_sample.py', order, { home: place.hub }))).toMatchObject(values)
  expect(await lookUp(place.run)).toEqual({
    ...values,
    backend: 'plenum_airflow.backend',
    GATEWAY_KEY: version.startsWith('0.1.') ? null : 'made-up-gateway-dev',
  })
})
