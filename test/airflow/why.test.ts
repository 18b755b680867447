/** `why` and `verify` with an Airflow on another host, which has its own credentials. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { silent } from '../../src/api/index.ts'
import { explainLookUp } from '../../src/features/entries/why.ts'
import { sensitive } from '../../src/vault/index.ts'
import { BACKEND } from '../health/site.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { pythonOf } from './airflow.helper.ts'

useTeamsTarget()

async function deployed(commandIn: (folder: string) => string[]) {
  const hub = await new TeamsHub().declare({ teams: 'together', projects: 'shop: { variables: { day: monday } }' }).up()
  const file = join(hub.folder, 'plenum.yaml')
  const declared = parse(readFileSync(file, 'utf8'))
  declared.environments.dev.airflow_location = { command: commandIn(hub.folder) }
  writeFileSync(file, stringify(declared))
  const plenum = async (...args: string[]) => {
    const env = { ...process.env, HOME: hub.folder }
    const { status, stdout } = await runPlenum([...args, '--trust', '--json'], { cwd: hub.folder, env })
    return { status, ...JSON.parse(stdout) }
  }
  return { hub, plenum }
}

it("trusts Airflow's answer over this machine's login, and names the source of an undeclared id", async () => {
  const { hub, plenum } = await deployed((folder) => [
    'env',
    `AIRFLOW_HOME=${folder}`,
    'AIRFLOW_VAR_LEGACY=old',
    pythonOf('3.4'),
  ])
  const kwargs = JSON.stringify(JSON.parse(readFileSync(hub.file('airflow', 'backend_kwargs.json'), 'utf8')))
  writeFileSync(join(hub.folder, 'airflow.cfg'), `[secrets]\nbackend = ${BACKEND}\nbackend_kwargs = ${kwargs}\n`)
  expect(await plenum('why', 'legacy')).toMatchObject({
    status: 1,
    kind: 'variable',
    message: null,
    workloads: [{ source: 'environment' }],
  })
  writeFileSync(hub.file('airflow', 'secret_id'), 'retired')
  expect(await plenum('verify', '--no-airflow')).toMatchObject({ status: 1 })
  expect(await plenum('verify', '--strict')).toMatchObject({ status: 0, lookups: [{ simulated: true }] })
  expect(await plenum('why', 'day')).toMatchObject({ status: 0, workloads: [{ source: 'vault' }] })

  const ci = await hub.tokenOf('ci')
  rmSync(join(hub.folder, '.plenum'), { recursive: true })
  const gate = (VAULT_TOKEN: string, ...flags: string[]) =>
    runPlenum(['verify', '--trust', ...flags], {
      cwd: hub.folder,
      env: { ...process.env, HOME: hub.folder, VAULT_TOKEN },
    })
  expect(await gate(ci, '--strict')).toMatchObject({ status: 0 })
  for (const token of ['', 'expired']) expect(await gate(token), token).toMatchObject({ status: 1 })
})

it('starts no probe with --no-airflow, for a visitor of the web UI, or if its login could lock the role', async () => {
  const { hub, plenum } = await deployed((folder) => ['touch', join(folder, 'started'), '--'])
  const started = join(hub.folder, 'started')
  await plenum('why', 'day')
  rmSync(started)
  for (const words of [['verify'], ['why', 'day']]) expect((await plenum(...words, '--no-airflow')).status).toBe(0)
  const consent = { obtain: async () => true, isWithheld: () => false }
  const visited = { ...hub.open(), consent, visitor: { token: sensitive(hub.target.token), checkout: 'edit' } }
  await explainLookUp(visited, 'day', { observer: silent, signal: AbortSignal.timeout(60_000) })
  const body = { secret_id: readFileSync(hub.file('airflow', 'secret_id'), 'utf8') }
  await hub.target.request('POST', `auth/approle/role/plenum-${hub.name}-airflow/secret-id/destroy`, { body })
  for (const words of [['verify'], ['why', 'day']]) expect((await plenum(...words)).status).toBe(1)
  expect(existsSync(started)).toBe(false)
})
