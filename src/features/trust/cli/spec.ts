/** Defines `plenum trust`. */
import { defineCommand } from '../../../terminal/command.ts'

export const TRUST_COMMAND = defineCommand({
  name: 'trust',
  summary: 'Manage the addresses that you trust for each folder',
  description:
    "Plenum asks before it sends your credentials to a Vault or database that a folder's files name, and remembers a yes for that folder. To accept without a question, add --trust to the command that connects.",
  examples: ['plenum trust list', 'plenum trust remove'],
  commands: [
    defineCommand({
      name: 'list',
      summary: 'List the trusted addresses of all folders',
      description: 'Lists each folder with the servers and commands that you have accepted for it.',
      examples: ['plenum trust list'],
      run: async (options, screen) => (await import('./trust.ts')).list(options, screen),
    }),
    defineCommand({
      name: 'remove',
      summary: "Stop trusting a folder's addresses",
      description: 'Withdraws your consent for the folder and all folders below it. The next command asks again.',
      arguments: { '[folder]': "default: the hub's folder, else this one" },
      examples: ['plenum trust remove', 'plenum trust remove ~/src/etl'],
      run: async (options, screen, { folder }) => (await import('./trust.ts')).remove(folder, options, screen),
    }),
  ],
})
