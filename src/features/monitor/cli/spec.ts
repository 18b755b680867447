/** Defines `plenum status` and `plenum monitor`. */
import { defineCommand } from '../../../terminal/command.ts'
import { CONFIG_OPTIONS, MONITOR_OPTIONS } from './options.ts'

const commands = () => import('./monitor.ts')

export const STATUS_COMMAND = defineCommand({
  name: 'status',
  summary: 'Show the state of the hub, and what to fix',
  description:
    'Shows the server, your login, missing entries, drift, expiring credentials, rotations and the last backup on one screen, with a command for each problem. Changes nothing. Exits with status 1 if there is a problem. `plenum verify` also tests what Airflow can read, and `plenum monitor` adds the audit logs.',
  examples: ['plenum status', 'plenum status -e prod --json'],
  run: async (options, screen) => (await import('./status.ts')).status(options, screen),
})

export const MONITOR_COMMAND = defineCommand({
  name: 'monitor',
  summary: 'Monitor the hub, with metrics and alerts for Prometheus or cron',
  description:
    'Watches look-ups, seals, drift, credentials, certificates, rotations, backups, access reviews and sync, and serves them as Prometheus metrics until it is stopped. A check that cannot be made is an alert too.',
  options: MONITOR_OPTIONS,
  examples: ['plenum monitor -e prod --sync 9464', 'plenum monitor --once -q --window 1h --skip backup review'],
  run: async (options, screen) => (await commands()).monitor(options, screen),
  commands: [
    defineCommand({
      name: 'setup',
      summary: 'Create a login for the monitor',
      description:
        "Writes the role `monitor`, which reads no secret and does not expire, and puts its credentials on this machine. Needs an operator's token. Run it again after adding a project.",
      examples: ['plenum monitor setup -e prod'],
      run: async (options, screen) => (await commands()).setup(options, screen),
    }),
    defineCommand({
      name: 'config',
      summary: 'Write alert rules, Alertmanager routes and a Grafana dashboard',
      description: "Writes rules.yml, alertmanager.yml and dashboard.json. A project's alerts also go to its owner.",
      options: CONFIG_OPTIONS,
      examples: ['plenum monitor config -e prod --mail-to ops@example.com'],
      run: async (options, screen) => (await commands()).config(options, screen),
    }),
  ],
})
