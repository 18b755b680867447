/** Defines `plenum trust`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

export const TRUST_COMMAND = defineCommand({
  name: 'trust',
  summary: 'Manage the servers and commands that you trust for each folder',
  description:
    "Plenum asks for confirmation before it sends your credentials to a Vault or database that a folder's files specify, and remembers your approval for that folder. To skip the prompt, add --trust to the command that connects.",
  examples: ['plenum trust list', 'plenum trust remove'],
  commands: [
    defineCommand({
      name: 'list',
      summary: 'List the trusted servers and commands of all folders',
      description: 'Lists each folder with the servers and commands that you have trusted for it.',
      examples: ['plenum trust list'],
      run: async (options, screen) => (await import('./trust.ts')).list(options, screen),
    }),
    defineCommand({
      name: 'remove',
      summary: "Stop trusting a folder's servers and commands",
      description:
        'Stops trusting the servers and commands that you approved for the folder and its subfolders. The next command that connects asks for confirmation again.',
      arguments: { '[folder]': "default: the hub's folder, or else the current folder" },
      options: DRY_RUN,
      examples: ['plenum trust remove', 'plenum trust remove ~/src/etl'],
      run: async (options, screen, { folder }) => (await import('./trust.ts')).remove(folder, options, screen),
    }),
  ],
})
