/** `plenum credentials`: its options and help texts. */
import { Argument, Option } from 'commander'
import { parseDuration } from '../../../terminal/arguments.ts'
import { auditLogOption } from '../../../terminal/audit-log-option.ts'
import type { CommandSpec } from '../../../terminal/command.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'

const commands = () => import('./credentials.ts')

export const CREDENTIALS_COMMAND: CommandSpec = {
  name: 'credentials',
  summary: 'roles, secret-ids and certificates; renew them',
  description:
    'Lists the roles, secret-ids and certificates of this environment with owner, age, last use and end. Exit 1 when one has ended, or Vault lacks a role.',
  options: [auditLogOption(), new Option('--no-last-use', 'do not read the audit logs')],
  examples: ['plenum credentials', 'plenum credentials -e prod --json'],
  run: async (options, screen) => (await commands()).list(options, screen),
  commands: [
    {
      name: 'renew',
      summary: 'replace secret-ids, while the old ones keep working',
      description:
        "Writes a new secret-id for each role on this machine whose own has ended or ends soon. The old one keeps working. A later run destroys Airflow's once it sees that Airflow has restarted. Made to run every day.",
      arguments: [new Argument('[role...]', 'only these; without --due or --older-than they are replaced now')],
      options: [
        new Option('--due <duration>', 'also those that end within this time').argParser(parseDuration),
        new Option('--older-than <duration>', 'also those of this age, even if they never end').argParser(
          parseDuration,
        ),
        auditLogOption(),
        ...scheduleOptions(),
      ],
      examples: ['plenum credentials renew airflow', 'plenum credentials renew --due 30d --schedule systemd'],
      run: async (options, screen, roles) => (await commands()).renew(options, screen, [roles ?? []].flat()),
    },
    {
      name: 'retire',
      summary: 'destroy the secret-ids that were replaced',
      description:
        'Destroys the secret-ids that this machine has replaced, on your word that every reader has the new one. Shows when each was last used, and asks.',
      arguments: [new Argument('<role...>', 'as `plenum credentials` names them')],
      options: [auditLogOption(), new Option('-y, --yes', 'do it without asking')],
      examples: ['plenum credentials retire airflow'],
      run: async (options, screen, roles) => (await commands()).retire(options, screen, [roles ?? []].flat()),
    },
  ],
}
