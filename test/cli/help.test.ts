/** Tests the built program's help. Each test starts a new process, in which no module has run yet. */
import { expect, it } from 'vitest'
import * as COMMANDS from '../../src/cli/commands.ts'
import { startPlenum } from '../support/plenum.helper.ts'

const namesOf = (specs) => specs.map(({ name }) => name)
const unlisted = (names, help) => names.filter((name) => !new RegExp(`(?:^  |, |  )${name}(?:[ ,]|$)`, 'm').test(help))

it.each([
  [[], 2, 'stderr'],
  [['--no-color'], 2, 'stderr'],
  [['-e', 'prod'], 2, 'stderr'],
  [['help'], 0, 'stdout'],
  [['--help'], 0, 'stdout'],
])('plenum %j lists every command', async (args, status, stream) => {
  const ran = await startPlenum(args).ended
  expect([ran.status, unlisted(namesOf(Object.values(COMMANDS)), ran[stream])]).toEqual([status, []])
})

it('a group without a subcommand lists its commands', async () => {
  const { status, stderr } = await startPlenum(['cluster']).ended
  expect([status, unlisted(namesOf(COMMANDS.CLUSTER_COMMAND.commands), stderr)]).toEqual([2, []])
})
