/** Defines `plenum status` and `plenum monitor`. */
import { defineCommand } from '../../../terminal/command.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'
import {
  CONFIG_OPTIONS,
  INVITE_OPTIONS,
  JOIN_OPTIONS,
  MANIFESTS_OPTIONS,
  MONITOR_OPTIONS,
  STATUS_OPTIONS,
} from './options.ts'

const commands = () => import('./monitor.ts')

export const STATUS_COMMAND = defineCommand({
  name: 'status',
  summary: "Show the hub's status and what needs fixing",
  description:
    'Checks the server, your login, entries, drift, credentials, rotations, the last backup and the last result from Airflow. Prints each problem with a command that fixes it, and what was not checked. Changes nothing. Exits with status 1 if there is a problem. `plenum verify` asks Airflow again, and `plenum monitor` also checks the audit logs.',
  options: STATUS_OPTIONS,
  examples: ['plenum status', 'plenum status -e prod --json'],
  run: async (options, screen) => (await import('./status.ts')).status(options, screen),
})

export const MONITOR_COMMAND = defineCommand({
  name: 'monitor',
  summary: 'Monitor the hub, with metrics and alerts for Prometheus or cron',
  description:
    'Monitors lookups, seal status, drift, credentials, certificates, rotations, backups and access reviews, and serves the results as Prometheus metrics until stopped. A check that cannot run also raises an alert. With --jobs, it is the maintenance service, which also runs backups, restore tests, rotations and renewals.',
  options: MONITOR_OPTIONS,
  examples: ['plenum monitor -e prod', 'plenum monitor --once -q --window 1h --skip backup review'],
  run: async (options, screen) => (await commands()).monitor(options, screen),
  commands: [
    defineCommand({
      name: 'invite',
      summary: 'Print a single-use invitation for the maintenance service',
      description:
        "Creates the roles of the service's jobs and a login for the host. The invitation delivers that login and a copy of plenum.yaml. Run it again after changing a rotation rule, a script, a backup key or another setting of the service: it shows the changes and asks.",
      options: INVITE_OPTIONS,
      examples: ['plenum monitor invite -e prod --host ops-1 | ssh root@ops-1 plenum monitor join --yes'],
      run: async (options, screen) => (await import('./maintenance.ts')).invite(options, screen),
    }),
    defineCommand({
      name: 'join',
      summary: 'Install the maintenance service on this host',
      description:
        'Reads an invitation from stdin or a prompt, installs a systemd service, and reports its first jobs. Run it as root.',
      options: JOIN_OPTIONS,
      examples: ['sudo plenum monitor join'],
      run: async (options, screen) => (await import('./maintenance.ts')).join(options, screen),
    }),
    defineCommand({
      name: 'manifests',
      summary: 'Write a folder that runs the maintenance service in Kubernetes',
      description:
        "Writes a Kustomize folder from `maintenance.kubernetes` in plenum.yaml, and lets its service account log in with the jobs' roles. The folder contains no secret, and can also run the web UI. Run it again when `plenum status` says that it is outdated.",
      options: MANIFESTS_OPTIONS,
      examples: ['plenum monitor manifests -e prod'],
      run: async (options, screen) => (await import('./manifests.ts')).manifests(options, screen),
    }),
    defineCommand({
      name: 'setup',
      summary: 'Create a Vault role and credentials for the monitor',
      description:
        "Creates the `monitor` role, which cannot read secrets and does not expire, and saves its credentials on this machine. Requires an operator's token.",
      options: DRY_RUN,
      examples: ['plenum monitor setup -e prod'],
      run: async (options, screen) => (await commands()).setup(options, screen),
    }),
    defineCommand({
      name: 'config',
      summary: 'Write alert rules, Alertmanager routes and a Grafana dashboard',
      description:
        "Writes rules.yml, alertmanager.yml and dashboard.json. Alerts for a project are also sent to the project's owner.",
      options: CONFIG_OPTIONS,
      examples: ['plenum monitor config -e prod --mail-to ops@example.com'],
      run: async (options, screen) => (await commands()).config(options, screen),
    }),
  ],
})
