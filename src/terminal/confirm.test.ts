import { expect, it } from 'vitest'
import { confirmOrFail } from './confirm.ts'

const unattended = { interactive: false }

it('asks nothing with --yes', async () => {
  expect(await confirmOrFail('remove x', { yes: true }, unattended)).toBe(true)
})

it.each([
  ['remove x', 'to remove x needs a yes, and there is nobody to ask'],
  [{ question: 'Do this?' }, 'this needs a yes, and there is nobody to ask'],
  [{ question: 'Make 2 changes?', refusal: '2 changes need' }, '2 changes need a yes, and there is nobody to ask'],
])('refuses %j without a terminal', async (what, message) => {
  await expect(confirmOrFail(what, {}, unattended)).rejects.toMatchObject({
    code: 'apply-unconfirmed',
    status: 2,
    message,
  })
})
