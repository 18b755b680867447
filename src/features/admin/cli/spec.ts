/** Defines `plenum admin`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ADMIN_OPTIONS } from './options.ts'

export const ADMIN_COMMAND = defineCommand({
  name: 'admin',
  summary: "Print the setup that your Vault's administrator must apply",
  description:
    "Prints a script of `vault` commands for Vault's administrator to run. Can also print the hub's complete setup as Terraform. Use this command for environments with `confined: true`, where Plenum does not write policies or roles itself. Changes nothing and prints no secrets.",
  arguments: { '[format]': { help: 'output format', choices: ['vault', 'terraform'], default: 'vault' } },
  options: ADMIN_OPTIONS,
  examples: [
    'plenum admin -e prod --offline > setup.sh',
    'plenum admin -e prod > change.sh',
    'plenum admin terraform -e prod --with-rotate > main.tf',
  ],
  run: async (options, screen, { format }) => (await import('./admin.ts')).admin(options, screen, format),
})
