/** Defines `plenum promote` and `plenum compare`. */
import { defineCommand } from '../../../terminal/command.ts'
import { COMPARE_OPTIONS, PROMOTE_OPTIONS } from './options.ts'

const commands = () => import('./environments.ts')

export const PROMOTE_COMMAND = defineCommand({
  name: 'promote',
  summary: 'Copy entries from one environment to another',
  description:
    'Shows a plan between two Vaults, asks, writes, and reads every version back. No value is shown or written to a file. What an environment overrides stays its own, and nothing is deleted. A second run finishes one that was cut off.',
  arguments: { '[id...]': 'entries to promote (default: all)' },
  options: PROMOTE_OPTIONS,
  examples: ['plenum promote --from dev --to prod', 'plenum promote --from staging --to prod --newest warehouse'],
  run: async (options, screen, { id }) => (await commands()).promoteCommand(id, options, screen),
})

export const COMPARE_COMMAND = defineCommand({
  name: 'compare',
  summary: 'Find entries that environments lack, and secrets they share',
  description:
    'Compares the newest versions by keyed digests, and shows no value. Exit status 1 if an entry is missing somewhere, or a secret is the same in two environments.',
  arguments: { '<environment...>': 'two or more environments of plenum.yaml' },
  options: COMPARE_OPTIONS,
  examples: ['plenum compare dev staging prod', 'plenum compare dev prod --project trading --json'],
  run: async (options, screen, { environment }) => (await commands()).compareCommand(environment, options, screen),
})
