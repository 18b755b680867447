/** Runs every promise on one set-up. A promise is judged by what a task gets from a real scheduler. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { expectAgreement, expectNoVerdictYet } from './agreement.helper.ts'
import type { SetUp } from './driver.helper.ts'
import { promisesOf } from './promises.helper.ts'
import { type Task, Trial } from './trial.helper.ts'

const TIMEOUT = 1_800_000

/** `obstacle` is the reason why the set-up cannot run on this machine. */
export function testContract(setUp: SetUp, obstacle?: string): void {
  const cleanUps: (() => unknown)[] = []
  let trial: Trial
  let first: Task

  beforeAll(async () => {
    if (obstacle !== undefined) return
    trial = new Trial(setUp, await setUp.prepare((one) => void cleanUps.unshift(one)))
    await trial.start()
    first = await trial.task()
  }, TIMEOUT)

  afterAll(async () => {
    const errors: unknown[] = []
    for (const one of cleanUps) await (async () => one())().catch((error) => errors.push(error))
    if (errors.length > 0) throw new AggregateError(errors, 'the set-up was not removed')
  }, TIMEOUT)

  it('The checks agree with the first task', { timeout: TIMEOUT }, async ({ skip }) => {
    skip(obstacle !== undefined, obstacle)
    await expectNoVerdictYet(trial)
    await expectAgreement(trial, first)
  })

  for (const { title, judge } of promisesOf(setUp))
    it(`Promise: ${title}`, { timeout: TIMEOUT }, async ({ skip }) => {
      skip(obstacle !== undefined, obstacle)
      const [actual, promised] = await judge(trial, first)
      expect(actual).toEqual(promised)
    })
}
