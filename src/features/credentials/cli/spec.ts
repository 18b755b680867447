/** Defines `plenum credentials`. */
import { defineCommand } from '../../../terminal/command.ts'
import { LIST_OPTIONS, RENEW_OPTIONS, RETIRE_OPTIONS } from './options.ts'

const commands = () => import('./credentials.ts')

export const CREDENTIALS_COMMAND = defineCommand({
  name: 'credentials',
  summary: 'List and renew secret IDs and certificates',
  description:
    'Lists the roles, secret-ids and certificates of this environment with owner, age, last use, expiry and issuer. Exit 1 when one has ended, or a role is missing or locked out.',
  options: LIST_OPTIONS,
  examples: ['plenum credentials', 'plenum credentials -e prod --json'],
  run: async (options, screen) => (await commands()).list(options, screen),
  commands: [
    defineCommand({
      name: 'renew',
      summary: 'Issue new secret IDs; the old ones keep working',
      description:
        "Writes a new secret-id for each role on this machine whose own has ended or ends soon. The old one keeps working. A later run destroys Airflow's once it sees that Airflow has restarted. Made to run every day.",
      arguments: { '[role...]': 'only these; without --due or --older-than they are replaced now' },
      options: RENEW_OPTIONS,
      examples: ['plenum credentials renew airflow', 'plenum credentials renew --due 30d --schedule systemd'],
      run: async (options, screen, { role }) => (await commands()).renew(options, screen, role),
    }),
    defineCommand({
      name: 'retire',
      summary: 'Revoke secret IDs that were replaced or lost',
      description:
        'Destroys the secret IDs that this machine has replaced. Make sure that every client has the new one first. With --accessor, --issuer or --machine it destroys the matching ones instead, and revokes their tokens. Shows when each was last used, and asks.',
      arguments: { '[role...]': 'as `plenum credentials` names them' },
      options: RETIRE_OPTIONS,
      examples: ['plenum credentials retire airflow', 'plenum credentials retire ci --machine old-laptop'],
      run: async (options, screen, { role }) => (await commands()).retire(options, screen, role),
    }),
  ],
})
