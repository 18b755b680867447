/** The options of `plenum credentials`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, YES } from '../../../terminal/shared-options.ts'

export const LIST_OPTIONS = { ...AUDIT_LOG, '--no-last-use': 'do not read the audit logs' } as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const RENEW_OPTIONS = {
  '--due <duration>': { help: 'also those that end within this time', parse: parseDuration },
  '--older-than <duration>': { help: 'also those of this age, even if they never end', parse: parseDuration },
  ...AUDIT_LOG,
  ...scheduleOptions(),
} as const
export type RenewFlags = Flags<typeof RENEW_OPTIONS>

export const RETIRE_OPTIONS = {
  '--accessor <accessor>': { help: 'this secret ID, wherever it was issued', repeat: true },
  '--issuer <name>': 'those that this person or role issued; `unknown` for those without a record',
  '--machine <host>': 'those that were issued on this machine',
  ...AUDIT_LOG,
  ...YES,
} as const
export type RetireFlags = Flags<typeof RETIRE_OPTIONS>
