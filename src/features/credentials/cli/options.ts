/** The options of `plenum credentials`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const LIST_OPTIONS = { ...AUDIT_LOG, '--no-last-use': 'do not read the audit logs' } as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const RENEW_OPTIONS = {
  '--due <duration>': { help: 'also renew secret IDs that expire within this time', parse: parseDuration },
  '--older-than <duration>': {
    help: 'also renew secret IDs older than this, even if they never expire',
    parse: parseDuration,
  },
  ...AUDIT_LOG,
  ...DRY_RUN,
  ...scheduleOptions(),
} as const
export type RenewFlags = Flags<typeof RENEW_OPTIONS>

export const RETIRE_OPTIONS = {
  '--accessor <accessor>': { help: 'retire the secret ID with this accessor, wherever it was issued', repeat: true },
  '--issuer <name>': 'retire secret IDs issued by this user or role (`unknown` if none is recorded)',
  '--machine <host>': 'retire secret IDs issued on this host',
  ...AUDIT_LOG,
  ...DRY_RUN,
  ...YES,
} as const
export type RetireFlags = Flags<typeof RETIRE_OPTIONS>
