import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { commandLine } from '../findings/command-line.ts'
import { describeFailure, CommandError } from '../findings/failure.ts'
import { inEnvironment, withSelection } from './selection.ts'

it.each([
  [{ environment: 'dev' }, undefined, 'plenum set NAME'],
  [{ environment: 'dev' }, 'prod', 'plenum set NAME -e prod'],
  [{ environment: 'prod' }, undefined, 'plenum set NAME -e prod'],
  [{ environment: 'prod' }, 'dev', 'plenum set NAME -e dev'],
  [{ environment: 'prod', hub: '../hub' }, 'qa', 'plenum set NAME -e qa --hub ../hub'],
])('with %j selected, a command for %s is %s', (selection, environment, expected) => {
  expect(withSelection(selection, () => commandLine('set NAME', environment))).toBe(expected)
})

it('gives concurrent operations their own environment, and keeps the hub', async () => {
  const later = () => setImmediate().then(() => commandLine('plan'))
  const all = () => Promise.all([inEnvironment('qa', later), inEnvironment('dev', later), later()])
  expect(await withSelection({ environment: 'prod', hub: 'x' }, all)).toEqual([
    'plenum plan -e qa --hub x',
    'plenum plan --hub x',
    'plenum plan -e prod --hub x',
  ])
})

it("builds an error code's default hint for the environment of each run", () => {
  const hint = () => describeFailure(new CommandError('vault-denied', 'denied')).problems[0].hint
  expect(withSelection({ environment: 'prod' }, hint)).toContain('`plenum whoami -e prod`')
  expect(withSelection({ environment: 'qa' }, hint)).toContain('`plenum whoami -e qa`')
})
