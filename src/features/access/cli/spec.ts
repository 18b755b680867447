/** `plenum access` and its review: their options and help texts. */
import { Argument, Option } from 'commander'
import { parseDuration, parseMoment } from '../../../terminal/arguments.ts'
import { auditLogOption } from '../../../terminal/audit-log-option.ts'
import type { CommandSpec } from '../../../terminal/command.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'

const commands = () => import('./access.ts')

export const ACCESS_COMMAND: CommandSpec = {
  name: 'access',
  summary: 'who can reach what, and which grants nobody uses',
  description:
    'Shows who can read, change or replace an entry, and through which policy; or what a role, person or group can reach. It judges the policies that Vault has now, and reads no value.',
  arguments: [new Argument('[name]', 'an entry, role, person or group (default: a line for everybody)')],
  examples: ['plenum access', 'plenum access trading_db', 'plenum access airflow -e prod'],
  run: async (options, screen, name) => (await commands()).access(options, screen, name?.toString()),
  commands: [
    {
      name: 'review',
      summary: 'find unused grants in the audit logs, and write a report',
      description:
        'Compares what is granted with the audit logs, and writes a report as Markdown and CSV: the grants that can go, and who read what. It takes nothing away. If the logs do not cover the period, it calls no grant unused and ends with status 1.',
      options: [
        new Option('--since <time>', 'when the period begins: 30d, 2026-01-31 (default: 90d)').argParser(parseMoment),
        auditLogOption(),
        new Option('--max-silence <duration>', 'a node may log nothing for so long, such as 72h').argParser(
          parseDuration,
        ),
        new Option('--out <folder>', 'where each report gets its folder (default: .plenum/reviews)'),
        new Option('--check', 'read no log; end with status 1 if a review is due').conflicts([
          'since',
          'auditLog',
          'maxSilence',
          'out',
        ]),
        ...scheduleOptions('month'),
      ],
      examples: ['plenum access review', 'plenum access review -e prod --audit-log /var/log/vault --schedule systemd'],
      run: async (options, screen) => (await commands()).review(options, screen),
    },
  ],
}
