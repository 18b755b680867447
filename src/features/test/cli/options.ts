/** The options of `plenum test`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'

export const TEST_OPTIONS = {
  '--all': 'test every connection',
  '--project <name>': "test this project's connections",
  '--airflow <python>': 'Python interpreter with Airflow (default: from `airflow` on PATH, or the active virtualenv)',
  '--no-airflow': 'use only the built-in tests',
  '--timeout <duration>': { help: 'timeout for each connection attempt', parse: parseDuration, default: '10s' },
  '--http-path <path>': 'path to request for HTTP connections (default: the base URL)',
  '--allow-unverified': 'exit with status 0 if nothing failed, even if some credentials could not be tested',
} as const
export type TestFlags = Flags<typeof TEST_OPTIONS>
