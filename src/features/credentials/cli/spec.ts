/** Defines `plenum credentials`. */
import { defineCommand } from '../../../terminal/command.ts'
import { LIST_OPTIONS, RENEW_OPTIONS, RETIRE_OPTIONS } from './options.ts'

const commands = () => import('./credentials.ts')

export const CREDENTIALS_COMMAND = defineCommand({
  name: 'credentials',
  summary: 'List and renew secret IDs and certificates',
  description:
    "Lists this environment's roles, secret IDs and certificates with their owner, age, last use, expiry and issuer. Exits with status 1 if a credential is no longer valid, or if a role is missing or locked out.",
  options: LIST_OPTIONS,
  examples: ['plenum credentials', 'plenum credentials -e prod --json'],
  run: async (options, screen) => (await commands()).list(options, screen),
  commands: [
    defineCommand({
      name: 'renew',
      summary: 'Issue new secret IDs; the old ones keep working',
      description:
        "Replaces each secret ID on this machine that is no longer valid or expires soon. The old secret IDs are not revoked right away. Once Airflow has restarted, a later run of this command revokes Airflow's old secret ID. Designed to run daily.",
      arguments: { '[role...]': 'roles to renew now; with --due or --older-than, only if they are due' },
      options: RENEW_OPTIONS,
      examples: ['plenum credentials renew airflow', 'plenum credentials renew --due 30d --schedule systemd'],
      run: async (options, screen, { role }) => (await commands()).renew(options, screen, role),
    }),
    defineCommand({
      name: 'retire',
      summary: 'Revoke secret IDs that were replaced or lost',
      description:
        'Revokes the old secret IDs left over from renewals on this machine. First make sure that every client has its new secret ID. With --accessor, --issuer or --machine, the command instead revokes the matching secret IDs and their tokens. Shows when each secret ID was last used, and asks for confirmation.',
      arguments: { '[role...]': 'role names, as listed by `plenum credentials`' },
      options: RETIRE_OPTIONS,
      examples: ['plenum credentials retire airflow', 'plenum credentials retire ci --machine old-laptop'],
      run: async (options, screen, { role }) => (await commands()).retire(options, screen, role),
    }),
  ],
})
