/** Defines `plenum revoke`. */
import { defineCommand } from '../../../terminal/command.ts'
import { REVOKE_OPTIONS } from './options.ts'

export const REVOKE_COMMAND = defineCommand({
  name: 'revoke',
  summary: 'Block a project, role, person or entry in an emergency',
  description:
    'Shows what will stop working and asks for confirmation. Then denies access in the policies, revokes credentials and tokens, rotates the exposed secrets, and reports who read them. Access stays blocked until you replace the values and run this command with --lift. No command writes a revoked value again, unless --accept withdraws a false alarm. An environment variable loses its value instead, until you set a new one. A host loses its logins and secret IDs, and returns with a new invitation. After a host or person is revoked, `plenum status` fails until the secrets that they could read are replaced. Without a name, lists the active revocations.',
  arguments: {
    '[name]':
      'a project, role, person, administrator, host, entry or environment variable; prefix the kind if the name is ambiguous, as in person:ci',
  },
  options: REVOKE_OPTIONS,
  examples: [
    'plenum revoke trading --drill',
    'plenum revoke person:analyst --since 30d',
    'plenum revoke host:airflow.example.com --rotate',
    'plenum revoke trading --lift',
  ],
  run: async (options, screen, { name }) => (await import('./revoke.ts')).revokeCommand(name, options, screen),
})
