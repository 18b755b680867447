/** Defines `plenum agent`. */
import { InvalidArgumentError } from 'commander'
import { parsePort } from '../../../terminal/arguments.ts'
import { defineCommand } from '../../../terminal/command.ts'
import { SERVICE_DRY_RUN, SERVICE_OPTION } from '../../../terminal/schedule.ts'

function parseMode(text: string): number {
  if (/^0?[0-7]{3}$/.test(text)) return Number.parseInt(text, 8)
  throw new InvalidArgumentError('Expected three octal digits, such as 660.')
}

export const AGENT_COMMAND = defineCommand({
  name: 'agent',
  summary: 'Run a local, read-only caching proxy for Vault',
  description:
    'Runs a read-only proxy for Vault. The proxy logs in on behalf of its clients, so they need no Vault credentials. While Vault is unavailable, the proxy serves cached responses, up to the time limit set by agent.outage in plenum.yaml. On a port, it answers only clients that send the token in the file client_token.',
  options: {
    '--role <name>': 'role to log in as: airflow (default), airflow-shared, team-NAME or project-NAME',
    '--credentials <folder>': {
      help: "folder with the role's credentials; plenum.yaml is then not required",
      env: 'PLENUM_CREDENTIALS',
      conflicts: ['role'],
    },
    '--config <json>': 'JSON to use instead of agent.json in the credential folder',
    '--port <number>': { help: "port on 127.0.0.1 (default: the role's port in agent.ports)", parse: parsePort },
    '--socket <path>': { help: 'listen on this Unix socket instead of a port', conflicts: ['port'] },
    '--socket-mode <mode>': { help: 'file permissions of the socket (default: 600)', parse: parseMode },
    '--store <folder>': 'folder for the encrypted cache (default: the credential folder)',
    '--schedule <by>': SERVICE_OPTION,
    ...SERVICE_DRY_RUN,
  },
  examples: ['plenum agent', 'plenum agent --credentials /etc/trading --socket /run/trading/vault.sock'],
  run: async (options, screen) => (await import('./agent.ts')).agent(options, screen),
})
