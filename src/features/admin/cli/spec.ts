/** Defines `plenum admin`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ADMIN_OPTIONS } from './options.ts'

export const ADMIN_COMMAND = defineCommand({
  name: 'admin',
  summary: "Print the setup that your Vault's administrator must apply",
  description:
    "For an environment with `confined: true`, where Plenum writes no policy or role. Prints what Vault's administrator has to change as `vault` commands, or everything that the hub needs as Terraform. Changes nothing, and prints no secret.",
  arguments: { '[format]': { help: 'the format', choices: ['vault', 'terraform'], default: 'vault' } },
  options: ADMIN_OPTIONS,
  examples: [
    'plenum admin -e prod --offline > setup.sh',
    'plenum admin -e prod > change.sh',
    'plenum admin terraform -e prod --with-rotate > main.tf',
  ],
  run: async (options, screen, { format }) => (await import('./admin.ts')).admin(options, screen, format),
})
