/** The options of `plenum rotate`. */
import { InvalidArgumentError } from 'commander'
import { durationMs } from '../../../base/text/duration.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { REPLACE_ROLE, scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, YES } from '../../../terminal/shared-options.ts'

function parseAfter(text: string): number {
  const ms = durationMs(text)
  if (ms === undefined) throw new InvalidArgumentError('A time is a number with its unit: 0s, 30m, 12h, 7d.')
  return ms
}

export const ROTATE_OPTIONS = {
  '--due': { help: 'all that are due or unfinished', conflicts: ['wait', 'retired', 'abandon'] },
  '--check': {
    help: 'test the stored values at their providers, and rotate nothing',
    conflicts: ['due', 'wait', 'after', 'retired', 'abandon'],
  },
  '--tested': 'with --check, by hand: you have tested the value, and it works',
  '--wait': 'stay until the old value is retired',
  '--after <time>': { help: 'retire the old value after this time, EVEN IF it is in use', parse: parseAfter },
  '--retired': 'by hand: you have ended the old value at its provider',
  '--abandon': {
    help: 'give an unfinished rotation up, and keep what the entry holds',
    conflicts: ['wait', 'after', 'retired'],
  },
  ...YES,
  ...AUDIT_LOG,
  ...scheduleOptions('hour'),
  ...REPLACE_ROLE,
} as const
export type RotateFlags = Flags<typeof ROTATE_OPTIONS>
