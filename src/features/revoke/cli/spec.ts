/** Defines `plenum revoke`. */
import { defineCommand } from '../../../terminal/command.ts'
import { REVOKE_OPTIONS } from './options.ts'

export const REVOKE_COMMAND = defineCommand({
  name: 'revoke',
  summary: 'Block a project, role, person or entry in an emergency',
  description:
    'Shows what will stop working, and asks. Then it denies access in the policies, ends credentials and tokens, rotates what was within reach, and says who read it. The denial stays until --lift. Without a name it lists what is revoked.',
  arguments: {
    '[name]': 'a project, role, person, administrator or entry; with its kind if two have the name: person:ci',
  },
  options: REVOKE_OPTIONS,
  examples: [
    'plenum revoke trading --drill',
    'plenum revoke person:analyst --since 30d',
    'plenum revoke trading --lift',
  ],
  run: async (options, screen, { name }) => (await import('./revoke.ts')).revokeCommand(name, options, screen),
})
