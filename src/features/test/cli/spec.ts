/** Defines `plenum test`. */
import { defineCommand } from '../../../terminal/command.ts'
import { TEST_OPTIONS } from './options.ts'

export const TEST_COMMAND = defineCommand({
  name: 'test',
  summary: 'Test that connections work',
  description:
    "Tests each connection where its team's tasks run, with Airflow's own settings and the provider's hook. If Airflow cannot be asked, connects from this machine using the values in Vault, and says so. Exits with status 1 unless every login was verified.",
  arguments: { '[ids...]': 'the connections to test' },
  options: TEST_OPTIONS,
  examples: ['plenum test warehouse', 'plenum test --all --allow-unverified', 'plenum test api --http-path /v1/me'],
  run: async (options, screen, { ids }) => (await import('./command.ts')).test(options, screen, ids),
})
