/** The options of `plenum access`. */
import { parseDuration, parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG } from '../../../terminal/shared-options.ts'

export const REVIEW_OPTIONS = {
  '--since <time>': { help: 'when the period begins: 30d, 2026-01-31 (default: 90d)', parse: parseMoment },
  ...AUDIT_LOG,
  '--max-silence <duration>': { help: 'a node may log nothing for so long, such as 72h', parse: parseDuration },
  '--out <folder>': 'where each report gets its folder (default: .plenum/reviews)',
  '--check': {
    help: 'read no log; end with status 1 if a review is due',
    conflicts: ['since', 'auditLog', 'maxSilence', 'out'],
  },
  ...scheduleOptions('month'),
} as const
export type ReviewFlags = Flags<typeof REVIEW_OPTIONS>
