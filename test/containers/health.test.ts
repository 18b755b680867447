/** The Docker Compose rows of the table in `test/health`. */
import { expect, it } from 'vitest'
import { ComposeSite, WIRED } from '../health/compose.helper.ts'
import { expectViews } from '../health/judge.helper.ts'
import { COMPOSE_STATES } from '../health/states.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'

for (const state of COMPOSE_STATES)
  it(`every view says ${state.verdict}: ${state.name}`, async ({ skip }) => {
    skip(NO_COMPOSE !== undefined, NO_COMPOSE)
    const site = new ComposeSite()
    await site.deploy()
    await state.arrange(site)
    await expectViews(site, state)
  })

it('does not ask a container that has just restarted after a crash', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const site = new ComposeSite()
  await site.deploy()
  await site.up({
    restart: 'always',
    command: ['mkdir /tmp/once && exit 1; touch /tmp/twice; sleep 900; airflow scheduler'],
  })
  await expect.poll(() => site.python('import os; print(os.listdir("/tmp"))')).toContain('twice')
  const ran = await runPlenum(['verify', '--strict', '--trust'], site)
  expect(ran).toMatchObject({ status: 1, stdout: expect.stringContaining('scheduler is restarting') })
})

it("has status name a variable that overrides one of Airflow's keys, before any probe", async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const site = new ComposeSite()
  await site.deploy()
  const hub = site.read('plenum.yaml')
  Object.assign(hub.airflow, { options: { 'api_auth.jwt_secret': 'keys/jwt' } })
  Object.assign(hub.projects, { keys: { secrets: { jwt: { value: { generate: {} } } } } })
  site.write('plenum.yaml', hub)
  await site.plenum('up', '--detach', '--yes')
  const name = 'AIRFLOW__API_AUTH__JWT_SECRET'
  const statesWith = async (value?: string) => {
    await site.up({ init: true, environment: { ...WIRED, [`${name}_SECRET`]: 'jwt', [name]: value } })
    const { checks } = JSON.parse((await runPlenum(['status', '--json'], site)).stdout)
    return checks.filter(({ message }) => message.includes(name)).map(({ state }) => state)
  }
  expect(await statesWith('')).toEqual(['problem'])
  const read = 'from airflow.configuration import conf; print([conf.get("api_auth", "jwt_secret")])'
  expect(await site.python(read)).toContain("['']")
  expect([await statesWith('own'), await statesWith()]).toEqual([['warning'], []])
})
