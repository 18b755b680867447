/** Defines `plenum access`. */
import { defineCommand } from '../../../terminal/command.ts'
import { REVIEW_OPTIONS } from './options.ts'

const commands = () => import('./access.ts')

export const ACCESS_COMMAND = defineCommand({
  name: 'access',
  summary: 'Show who can access what',
  description:
    'Shows who can read, change or replace an entry, and through which policy; or what a role, person or group can reach. It judges the policies that Vault has now, and reads no value.',
  arguments: { '[name]': 'an entry, role, person or group (default: a line for everybody)' },
  examples: ['plenum access', 'plenum access trading_db', 'plenum access airflow -e prod'],
  run: async (options, screen, { name }) => (await commands()).access(options, screen, name),
  commands: [
    defineCommand({
      name: 'review',
      summary: 'Report unused permissions, based on the audit logs',
      description:
        'Compares what is granted with the audit logs, and writes a report as Markdown and CSV: the grants that can go, and who read what. It takes nothing away. If the logs do not cover the period, it calls no grant unused and ends with status 1.',
      options: REVIEW_OPTIONS,
      examples: ['plenum access review', 'plenum access review -e prod --audit-log /var/log/vault --schedule systemd'],
      run: async (options, screen) => (await commands()).review(options, screen),
    }),
  ],
})
