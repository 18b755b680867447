/** Defines `plenum access`. */
import { defineCommand } from '../../../terminal/command.ts'
import { REVIEW_OPTIONS } from './options.ts'

const commands = () => import('./access.ts')

export const ACCESS_COMMAND = defineCommand({
  name: 'access',
  summary: 'Show who can access what',
  description:
    "For an entry, shows who can read, change or replace it, and through which policy. For a role, person or group, shows what they can access. Evaluates Vault's current policies and reads no secret values.",
  arguments: { '[name]': 'an entry, role, person or group (default: a summary of who has access)' },
  examples: ['plenum access', 'plenum access trading_db', 'plenum access airflow -e prod'],
  run: async (options, screen, { name }) => (await commands()).access(options, screen, name),
  commands: [
    defineCommand({
      name: 'review',
      summary: 'Report unused permissions, based on the audit logs',
      description:
        'Compares granted permissions with the audit logs and writes a report in Markdown and CSV. The report shows who read what, and which grants can be removed. Nothing is revoked. If the logs cover only part of the period, the command cannot identify unused grants and exits with status 1.',
      options: REVIEW_OPTIONS,
      examples: ['plenum access review', 'plenum access review -e prod --audit-log /var/log/vault --schedule systemd'],
      run: async (options, screen) => (await commands()).review(options, screen),
    }),
  ],
})
