/** The options of `plenum access`. */
import { parseDuration, parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, DRY_RUN } from '../../../terminal/shared-options.ts'

export const REVIEW_OPTIONS = {
  '--since <time>': { help: 'start of the period, such as 30d or 2026-01-31 (default: 90d)', parse: parseMoment },
  ...AUDIT_LOG,
  '--max-silence <duration>': {
    help: "longest idle period to allow in a node's audit log, such as 72h",
    parse: parseDuration,
  },
  '--out <folder>': 'parent folder for the reports (default: .plenum/reviews)',
  '--check': {
    help: 'only check whether a review is due, and exit with status 1 if so',
    conflicts: ['since', 'auditLog', 'maxSilence', 'out'],
  },
  ...DRY_RUN,
  ...scheduleOptions('month'),
} as const
export type ReviewFlags = Flags<typeof REVIEW_OPTIONS>
