/** Lets a test move environment variables without Docker. The `containers` suite runs the real trial. */
import { join } from 'node:path'
import { vi } from 'vitest'
import { fingerprintKey } from '../../src/base/sensitive/index.ts'
import type { adopt } from '../../src/features/adopt/adopt.ts'
import * as observe from '../../src/features/adopt/trial/observe.ts'

const BUILT = join(import.meta.dirname, '../../dist/features/adopt')
const OBSERVE = join(BUILT, 'trial/observe.js')

vi.doMock(OBSERVE, () => ({ ...observe, observeBefore: async () => ({ key: fingerprintKey(), answers: new Map() }) }))
// Node loads the built modules, and knows no mocks. With a query, vitest loads a copy that other tests do not share.
const copy = await import(`${BUILT}/adopt.js?assumed-trial`)
vi.doUnmock(OBSERVE)

/** `adopt`, as if Airflow's containers had no objection. `skip: ['proof']` still leaves the variables in place. */
export const adoptAssumingTrial: typeof adopt = copy.adopt
