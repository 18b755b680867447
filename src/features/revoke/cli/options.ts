/** The options of `plenum revoke`. */
import { parseMoment } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { AUDIT_LOG, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const REVOKE_OPTIONS = {
  '--drill': 'like --dry-run, but also report past reads and how long revoking would take',
  '--since <time>': {
    help: 'report reads since this time: 2h, 30d, 2026-01-31T12:00Z (default: 7d)',
    parse: parseMoment,
  },
  ...AUDIT_LOG,
  '--lift': { help: 'end the revocation and allow access again', conflicts: ['drill', 'since'] },
  '--at-once': 'with --lift: lift now, even if stolen tokens would WORK AGAIN',
  '--rotate': {
    help: 'rotate the entries that are still exposed to a revoked host or person',
    conflicts: ['drill', 'since', 'lift'],
  },
  '--accept': {
    help: 'ACCEPT THE RISK of using the revoked values again, or of what a revoked host or person could read',
    conflicts: ['drill', 'since', 'lift', 'rotate'],
  },
  ...DRY_RUN,
  ...YES,
} as const
export type RevokeFlags = Flags<typeof REVOKE_OPTIONS>
