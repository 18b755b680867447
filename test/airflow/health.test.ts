/** The local rows of the table in `test/health`. */
import { it } from 'vitest'
import { expectViews } from '../health/judge.helper.ts'
import { LocalSite } from '../health/local.helper.ts'
import { LOCAL_STATES } from '../health/states.helper.ts'

for (const state of LOCAL_STATES)
  it(`every view says ${state.verdict}: ${state.name}`, async () => {
    const site = new LocalSite()
    await site.deploy(state.line, state.variables)
    await state.arrange?.(site)
    await expectViews(site, state)
  })
