/** Defines `plenum exec` and `plenum env`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ENV_OPTIONS, EXEC_OPTIONS } from './options.ts'

export const EXEC_COMMAND = defineCommand({
  name: 'exec',
  summary: "Run a service with its project's secrets",
  description:
    "Runs a program with its project's secrets. For Airflow, use `plenum run` instead. Uses the project's Vault credentials if this machine has them, and your own otherwise. Each field becomes an environment variable: the field `token` of the secret `api` is passed as API_TOKEN. A large or binary value is written to a file on a RAM disk (on macOS, in TMPDIR), and the path is passed as API_TOKEN_FILE. Exits with the program's exit status, 127 if the program is not found, or 126 if it cannot be started.",
  arguments: { '<command...>': 'the program and its arguments, after --' },
  options: EXEC_OPTIONS,
  examples: [
    'plenum exec --project trading -- python service.py',
    'plenum exec --credentials /etc/trading --restart -- ./server',
  ],
  run: async (options, screen, { command }) => (await import('./exec.ts')).exec(options, screen, command),
})

export const ENV_COMMAND = defineCommand({
  name: 'env',
  summary: "Write a project's secrets for a shell, Compose or systemd",
  description:
    'Writes the variables that `plenum exec` would set, quoted for the chosen format. Without --out or --reveal, lists only their names.',
  options: ENV_OPTIONS,
  examples: ['plenum env --project trading', 'plenum env --project trading --format compose --out .plenum/trading.env'],
  run: async (options, screen) => (await import('./env.ts')).env(options, screen),
})
