/** `plenum rotate` in the command tree. */
import { Argument, InvalidArgumentError, Option } from 'commander'
import { durationMs } from '../../../base/text/duration.ts'
import { auditLogOption } from '../../../terminal/audit-log-option.ts'
import type { CommandSpec } from '../../../terminal/command.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'

function parseAfter(text: string): number {
  const ms = durationMs(text)
  if (ms === undefined) throw new InvalidArgumentError('A time is a number with its unit: 0s, 30m, 12h, 7d.')
  return ms
}

export const ROTATE_COMMAND: CommandSpec = {
  name: 'rotate',
  summary: 'replace a password or key, at its provider and in Vault',
  description:
    "Follows the entry's `rotate` in plenum.yaml: makes a new value, sets and tests it at the provider, writes it to Vault, and retires the old one when its readers have the new. Run again, it goes on where it stopped. Without an id it lists the rules and their dates.",
  arguments: [new Argument('[id]', 'conn_id, variable key or PROJECT/SECRET')],
  options: [
    new Option('--due', 'all that are due or unfinished').conflicts(['wait', 'retired', 'abandon']),
    new Option('--wait', 'stay until the old value is retired'),
    new Option('--after <time>', 'retire the old value after this time, EVEN IF it is in use').argParser(parseAfter),
    new Option('--retired', 'by hand: you have ended the old value at its provider'),
    new Option('--abandon', 'give an unfinished rotation up, and keep what the entry holds').conflicts([
      'wait',
      'after',
      'retired',
    ]),
    new Option('-y, --yes', 'do it without asking'),
    auditLogOption(),
    ...scheduleOptions('hour'),
  ],
  examples: ['plenum rotate', 'plenum rotate warehouse', 'plenum rotate --due --after 7d --schedule systemd'],
  run: async (options, screen, id) => (await import('./rotate.ts')).rotate(options, screen, id?.toString()),
}
