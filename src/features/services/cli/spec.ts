/** Defines `plenum exec` and `plenum env`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ENV_OPTIONS, EXEC_OPTIONS } from './options.ts'

export const EXEC_COMMAND = defineCommand({
  name: 'exec',
  summary: "Run a service with its project's secrets",
  description:
    "For services; `plenum run` does the same for Airflow. Logs in as the project, or with your own login if this machine has no credentials for the project, and gives the program each field as the variable SECRET_FIELD. What is large or no text becomes a file on a memory disk, with its path in SECRET_FIELD_FILE. The exit status is the program's; 127 if it is not there, 126 if it cannot be started.",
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
    'Writes the variables of `plenum exec`, quoted for their reader. Without --out or --reveal it lists their names.',
  options: ENV_OPTIONS,
  examples: ['plenum env --project trading', 'plenum env --project trading --format compose --out .plenum/trading.env'],
  run: async (options, screen) => (await import('./env.ts')).env(options, screen),
})
