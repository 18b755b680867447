/** The conventions that all commands share. */
import { expect, it } from 'vitest'
import * as COMMANDS from './commands.ts'
import { optionsOf } from './parameters.ts'
import { buildProgram } from './program.ts'

const newProgram = () => buildProgram([], process, () => undefined)

function runnable(specs, words = '') {
  return specs.flatMap((spec) => {
    const name = `${words}${spec.name}`
    return [...(spec.run === undefined ? [] : [{ ...spec, name }]), ...runnable(spec.commands ?? [], `${name} `)]
  })
}

const ALL = runnable(Object.values(COMMANDS))

const READ_ONLY = [
  'access',
  'admin',
  'airflow dag',
  'backup list',
  'ci plan',
  'cluster check',
  'cluster export',
  'cluster status',
  'compare',
  'credentials',
  'history',
  'import undo list',
  'list',
  'people',
  'people list',
  'plan',
  'show',
  'status',
  'test',
  'trust list',
  'uses',
  'verify',
  'whoami',
  'why',
]
const RUNS_A_PROGRAM = ['exec', 'run', 'server', 'server test', 'ui']
const OWN_SESSION = ['login', 'logout']

it('has --dry-run on every command that changes something', () => {
  const lacking = ALL.filter(({ name, options = {} }) => !('--dry-run' in options) && !name.startsWith('import check'))
  expect(lacking.map(({ name }) => name).toSorted()).toEqual(
    [...READ_ONLY, ...RUNS_A_PROGRAM, ...OWN_SESSION].toSorted(),
  )
})

it('rejects --dry-run on a subcommand that would ignore it', async () => {
  const parsed = (await newProgram()).parseAsync(['import', 'undo', 'list', '--dry-run'], { from: 'user' })
  await expect(parsed).rejects.toThrow('`plenum import undo list` does not support --dry-run')
})

it('uses only --overwrite as the flag for overwriting', () => {
  const visible = ALL.flatMap(({ name, options }) =>
    optionsOf(options).flatMap(({ hidden, long }) => (hidden ? [] : `${name} ${long}`)),
  )
  // `cluster renew --force` renews certificates early. It overwrites nothing that a normal renewal would keep.
  expect(visible.filter((one) => /--(?:force|replace|reconfigure)/.test(one))).toEqual(['cluster renew --force'])
})
