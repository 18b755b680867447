/** Defines `plenum rotate`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ROTATE_OPTIONS } from './options.ts'

export const ROTATE_COMMAND = defineCommand({
  name: 'rotate',
  summary: 'Rotate a password or key and store the new value in Vault',
  description:
    "Follows the entry's `rotate` rule in plenum.yaml: generates a new value, sets and tests it in the database or service, and writes it to Vault. Retires the old value once all clients have the new one. To resume an interrupted rotation, repeat the command. Without an id, lists the rotation rules and their due dates.",
  arguments: { '[id]': 'conn_id, variable key or PROJECT/SECRET' },
  options: ROTATE_OPTIONS,
  examples: [
    'plenum rotate',
    'plenum rotate warehouse --every 90d',
    'plenum rotate warehouse',
    'plenum rotate --check',
    'plenum rotate --due --after 7d --schedule systemd',
  ],
  run: async (options, screen, { id }) => (await import('./rotate.ts')).rotate(options, screen, id),
})
