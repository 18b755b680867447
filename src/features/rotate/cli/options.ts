/** The options of `plenum rotate`. */
import { InvalidArgumentError } from 'commander'
import { durationMs } from '../../../base/text/duration.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { OVERWRITE_ROLE, scheduleOptions } from '../../../terminal/schedule.ts'
import { AUDIT_LOG, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

function parseAfter(text: string): number {
  const ms = durationMs(text)
  if (ms === undefined) throw new InvalidArgumentError('Expected a number with a unit, such as 0s, 30m, 12h or 7d.')
  return ms
}

export const ROTATE_OPTIONS = {
  '--due': { help: 'rotate all entries that are due or unfinished', conflicts: ['wait', 'retired', 'abandon'] },
  '--check': {
    help: 'test that the stored values still work, without rotating',
    conflicts: ['due', 'wait', 'after', 'retired', 'abandon'],
  },
  '--tested': 'confirm that you tested the value, and skip the connection test',
  '--wait': 'wait until the old value is retired',
  '--after <time>': { help: 'retire the old value after this time, EVEN IF it is in use', parse: parseAfter },
  '--retired': 'with `by: hand`: confirm that you revoked the old value',
  '--abandon': {
    help: "abandon an unfinished rotation and keep the entry's current value",
    conflicts: ['wait', 'after', 'retired'],
  },
  ...DRY_RUN,
  ...YES,
  ...AUDIT_LOG,
  ...scheduleOptions(),
  '--every <period>': {
    help: 'with an id: write its rule into plenum.yaml, such as 90d, instead of rotating; with --schedule: how often the timer runs (default: hour)',
    conflicts: ['check', 'tested', 'wait', 'after', 'retired', 'abandon'],
  },
  ...OVERWRITE_ROLE,
} as const
export type RotateFlags = Flags<typeof ROTATE_OPTIONS>
