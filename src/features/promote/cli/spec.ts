/** Defines `plenum promote` and `plenum compare`. */
import { defineCommand } from '../../../terminal/command.ts'
import { COMPARE_OPTIONS, PROMOTE_OPTIONS } from './options.ts'

const commands = () => import('./environments.ts')

export const PROMOTE_COMMAND = defineCommand({
  name: 'promote',
  summary: 'Copy entries from one environment to another',
  description:
    "Shows a plan for copying entries between two Vaults, asks for confirmation, writes the entries and verifies every version. In a terminal, first offers to enter the target's own hosts and secrets. An entry that would get the source's secret or loopback host is held back. Values are never shown or written to a file. An environment's overrides are preserved, and nothing is deleted. To finish an interrupted promotion, repeat the command.",
  arguments: { '[id...]': 'entries or environment variables to promote (default: all)' },
  options: PROMOTE_OPTIONS,
  examples: ['plenum promote --from dev --to prod', 'plenum promote --from staging --to prod warehouse'],
  run: async (options, screen, { id }) => (await commands()).promoteCommand(id, options, screen),
})

export const COMPARE_COMMAND = defineCommand({
  name: 'compare',
  summary: 'Find missing entries and reused secrets across environments',
  description:
    'Compares the latest version of each entry across environments. Uses keyed hashes and never shows values. Exits with status 1 if an entry is missing from an environment, or if two environments use the same secret.',
  arguments: {
    '<environment...>':
      'two or more environments from plenum.yaml, then any entries or environment variables to compare (default: all)',
  },
  options: COMPARE_OPTIONS,
  examples: [
    'plenum compare dev staging prod',
    'plenum compare dev prod API_KEY',
    'plenum compare dev prod --project trading --json',
  ],
  run: async (options, screen, { environment }) => (await commands()).compareCommand(environment, options, screen),
})
