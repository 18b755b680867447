/** Defines `plenum test`. */
import { defineCommand } from '../../../terminal/command.ts'
import { TEST_OPTIONS } from './options.ts'

export const TEST_COMMAND = defineCommand({
  name: 'test',
  summary: 'Test that connections work',
  description:
    "Connects from this machine using the values in Vault. If Airflow is installed, uses the provider's own hook. Otherwise, logs in directly to PostgreSQL, MySQL and HTTP servers, and only checks that other hosts are reachable. Exits with status 1 unless every login was verified.",
  arguments: { '[ids...]': 'the connections to test' },
  options: TEST_OPTIONS,
  examples: ['plenum test warehouse', 'plenum test --all --allow-unverified', 'plenum test api --http-path /v1/me'],
  run: async (options, screen, { ids }) => (await import('./command.ts')).test(options, screen, ids),
})
