/** The Docker Compose rows of the table in `test/health`. */
import { it } from 'vitest'
import { ComposeSite } from '../health/compose.helper.ts'
import { judge } from '../health/judge.helper.ts'
import { COMPOSE_STATES } from '../health/states.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'

for (const state of COMPOSE_STATES)
  it(`every view says ${state.verdict}: ${state.name}`, async ({ skip }) => {
    skip(NO_COMPOSE !== undefined, NO_COMPOSE)
    const site = new ComposeSite()
    await site.deploy()
    await state.arrange(site)
    await judge(site, state)
  })
