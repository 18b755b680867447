/** The options of `plenum test`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { KUBECTL, RELEASE } from '../../../terminal/shared-options.ts'

export const TEST_OPTIONS = {
  '--all': 'test every connection',
  '--project <name>': "test this project's connections",
  '--airflow <python>': "test from this machine, with the hooks of this Python interpreter's Airflow",
  '--no-airflow': 'test from this machine, with only the built-in tests',
  ...KUBECTL,
  ...RELEASE,
  '--strict': 'exit with status 1 if a connection could not be tested where its tasks run',
  '--timeout <duration>': { help: 'timeout for each connection attempt', parse: parseDuration, default: '10s' },
  '--http-path <path>': 'path to request for HTTP connections (default: test.path, or the base URL)',
  '--show-error': "show the server's error, with known secrets removed (only in a terminal)",
  '--allow-unverified': 'exit with status 0 if nothing failed, even if some credentials could not be tested',
} as const
export type TestFlags = Flags<typeof TEST_OPTIONS>
