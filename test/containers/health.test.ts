/** The Docker Compose rows of the table in `test/health`. */
import { expect, it } from 'vitest'
import { ComposeSite } from '../health/compose.helper.ts'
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
