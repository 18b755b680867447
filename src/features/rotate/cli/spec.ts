/** Defines `plenum rotate`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ROTATE_OPTIONS } from './options.ts'

export const ROTATE_COMMAND = defineCommand({
  name: 'rotate',
  summary: 'Rotate a password or key at its provider and in Vault',
  description:
    "Follows the entry's `rotate` in plenum.yaml: makes a new value, sets and tests it at the provider, writes it to Vault, and retires the old one when its readers have the new. Run again, it goes on where it stopped. Without an id it lists the rules and their dates.",
  arguments: { '[id]': 'conn_id, variable key or PROJECT/SECRET' },
  options: ROTATE_OPTIONS,
  examples: [
    'plenum rotate',
    'plenum rotate warehouse',
    'plenum rotate --check',
    'plenum rotate --due --after 7d --schedule systemd',
  ],
  run: async (options, screen, { id }) => (await import('./rotate.ts')).rotate(options, screen, id),
})
