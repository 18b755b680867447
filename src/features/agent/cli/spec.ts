/** Defines `plenum agent`. */
import { InvalidArgumentError } from 'commander'
import { parsePort } from '../../../terminal/arguments.ts'
import { defineCommand } from '../../../terminal/command.ts'
import { SERVICE_OPTION } from '../../../terminal/schedule.ts'

function parseMode(text: string): number {
  if (/^0?[0-7]{3}$/.test(text)) return Number.parseInt(text, 8)
  throw new InvalidArgumentError('A mode has three octal digits, such as 660.')
}

export const AGENT_COMMAND = defineCommand({
  name: 'agent',
  summary: 'Run a local, read-only caching proxy for Vault',
  description:
    'Is a Vault address for reading, with its own login, so that its clients need no credential. While Vault is away it serves the last answers, for as long as agent.outage in plenum.yaml allows. On a port, every user of the machine reads as that role.',
  options: {
    '--role <name>': 'airflow (default), airflow-shared, team-NAME or project-NAME',
    '--credentials <folder>': {
      help: "a role's credential folder; needs no plenum.yaml",
      env: 'PLENUM_CREDENTIALS',
      conflicts: ['role'],
    },
    '--config <json>': "the content of agent.json, in place of the folder's file",
    '--port <number>': { help: "the port on 127.0.0.1 (default: the role's in agent.ports)", parse: parsePort },
    '--socket <path>': { help: 'listen on this Unix socket instead', conflicts: ['port'] },
    '--socket-mode <mode>': { help: 'who may connect to it (default: 600)', parse: parseMode },
    '--store <folder>': 'where the encrypted store lies (default: the credential folder)',
    '--schedule <by>': SERVICE_OPTION,
  },
  examples: ['plenum agent', 'plenum agent --credentials /etc/trading --socket /run/trading/vault.sock'],
  run: async (options, screen) => (await import('./agent.ts')).agent(options, screen),
})
