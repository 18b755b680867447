/** The options of `plenum revoke`. */
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { AUDIT_LOG, YES } from '../../../terminal/shared-options.ts'

export const REVOKE_OPTIONS = {
  '--drill': 'change nothing: check the rights, count, report, and estimate the time',
  '--since <time>': { help: 'report reads since then: 2h, 30d, 2026-01-31T12:00Z (default: 7d)', parse: parseMoment },
  ...AUDIT_LOG,
  '--lift': { help: 'take the denial back', conflicts: ['drill', 'since'] },
  '--at-once': 'with --lift: also while stolen tokens may be alive, which then WORK AGAIN',
  ...YES,
} as const
export type RevokeFlags = Flags<typeof REVOKE_OPTIONS>
