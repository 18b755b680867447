/** The options of `plenum test`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'

export const TEST_OPTIONS = {
  '--all': 'test every connection',
  '--project <name>': "test this project's connections",
  '--airflow <python>': 'the Python that has Airflow (default: that of `airflow` on PATH, or the active virtualenv)',
  '--no-airflow': 'use only the built-in tests',
  '--timeout <duration>': { help: 'the time limit for each attempt to connect', parse: parseDuration, default: '10s' },
  '--http-path <path>': 'the path that HTTP connections request (default: their base URL)',
  '--allow-unverified': 'exit with status 0 if nothing failed, even if a login could not be tested',
} as const
export type TestFlags = Flags<typeof TEST_OPTIONS>
