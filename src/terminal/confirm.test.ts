import { expect, it } from 'vitest'
import { confirmOrFail, withPlace } from './confirm.ts'

const unattended = { interactive: false }

it('does not prompt with --yes', async () => {
  expect(await confirmOrFail('remove x', { yes: true }, unattended)).toBe(true)
})

it.each([
  ['remove x', 'confirmation required to remove x'],
  [{ question: 'Do this?' }, 'confirmation required'],
  [{ question: 'Make 2 changes?', refusal: '2 changes need' }, 'confirmation required'],
])('refuses %j without a terminal', async (what, message) => {
  await expect(confirmOrFail(what, {}, unattended)).rejects.toMatchObject({
    code: 'apply-unconfirmed',
    status: 2,
    message,
  })
})

it.each([
  ['Rotate db in prod?', 'Rotate db in prod at https://vault.invalid?'],
  ['Edit .env?', 'Edit .env (prod at https://vault.invalid)?'],
  ['Apply 1 change to prod at https://vault.invalid?', 'Apply 1 change to prod at https://vault.invalid?'],
])('names the environment and the address once in %j', (question, asked) => {
  const connection = () => ({ environment: 'prod', address: 'https://vault.invalid' })
  expect(withPlace(question, { connection })).toBe(asked)
})
