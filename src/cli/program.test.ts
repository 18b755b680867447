import type { Command } from 'commander'
import { expect, it } from 'vitest'
import { describeFailure } from '../base/findings/failure.ts'
import { HELP_GROUPS } from './help.ts'
import * as COMMANDS from './commands.ts'
import { buildProgram } from './program.ts'
import { COMMAND_SYNONYMS } from './suggestions.ts'

const newProgram = (): Promise<Command> => buildProgram([], process, () => undefined)
const names = [...Object.values(COMMANDS).map(({ name }) => name), 'completion']

it('the help lists each command in exactly one group', () => {
  expect(HELP_GROUPS.flatMap(({ commands }) => commands).toSorted()).toEqual(names.toSorted())
})

it('synonyms point to existing commands, and shadow none', () => {
  expect(COMMAND_SYNONYMS.filter(([ours]) => !names.includes(ours))).toEqual([])
  expect(COMMAND_SYNONYMS.flatMap(([, theirs]) => theirs.split(' ')).filter((word) => names.includes(word))).toEqual([])
})

it.each([
  ['get warehouse', '`plenum show`'],
  ['delete warehouse', '`plenum remove`'],
  ['secrets set KEY', '`plenum set`'],
  ['connections add warehouse', '`plenum add connection`'],
  ['variables', '`plenum list` or `plenum add variable`'],
  ['unseal', '`plenum cluster unseal`'],
  ['airflow standalone', '`plenum run -- airflow standalone`'],
  ['add var region', '`plenum add variable`'],
  ['people rm ada', '`plenum people remove`'],
  ['apply -auto-approve', '--yes'],
  ['add connection db --conn-type http', '--type'],
  ['airflow config compos', 'compose'],
])('after %s, suggests %s', async (line, meant) => {
  const failure = await (await newProgram()).parseAsync(line.split(' '), { from: 'user' }).catch(describeFailure)
  expect(failure).toMatchObject({ status: 2, problems: [{ hint: expect.stringContaining(`did you mean ${meant}?`) }] })
})

it('builds only the chosen command, also after global options', async () => {
  for (const { name } of Object.values(COMMANDS)) {
    const program = await buildProgram(['--json', '-e', 'test', name, 'plan'], process, () => undefined)
    expect(program.commands.map((one) => one.name())).toEqual([name])
  }
})
