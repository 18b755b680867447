/** `plenum monitor`: its options and help texts. */
import { Option } from 'commander'
import { CHECKS } from '../model/checks.ts'
import { parseDuration, parsePlace } from '../../../terminal/arguments.ts'
import { auditLogOption } from '../../../terminal/audit-log-option.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const commands = () => import('./monitor.ts')
const duration = (flag: string, text: string, usual: string): Option =>
  new Option(`${flag} <duration>`, text).default(parseDuration(usual), usual).argParser(parseDuration)

export const MONITOR_COMMAND: CommandSpec = {
  name: 'monitor',
  summary: 'watch the hub: metrics and alerts, for Prometheus or cron',
  description:
    'Watches look-ups, seals, drift, credentials, certificates, rotations, backups, access reviews and sync, and serves them as Prometheus metrics until it is stopped. A check that cannot be made is an alert too.',
  options: [
    new Option('--once', 'check once and print the alerts; exit 1 if there is one'),
    new Option('--listen <place>', '/healthz and /metrics at HOST:PORT, or none')
      .default({ host: '127.0.0.1', port: 9466 }, '127.0.0.1:9466')
      .argParser(parsePlace),
    auditLogOption(),
    new Option('--sync <place>', 'also watch the sync that listens at HOST:PORT').argParser(parsePlace),
    new Option('--skip <check...>', 'leave these out').choices(CHECKS),
    duration('--interval', 'time between two looks at seals, sync and the audit logs', '30s'),
    duration('--full-every', 'time between two rounds of the other checks', '5m'),
    duration('--window', 'how long a failed look-up or login counts', '15m'),
  ],
  examples: ['plenum monitor -e prod --sync 9464', 'plenum monitor --once -q --window 1h --skip backup review'],
  run: async (options, screen) => (await commands()).monitor(options, screen),
  commands: [
    {
      name: 'setup',
      summary: 'give the monitor a login of its own',
      description:
        "Writes the role `monitor`, which reads no secret and does not expire, and puts its credentials on this machine. Needs an operator's token. Run it again after adding a project.",
      options: [],
      examples: ['plenum monitor setup -e prod'],
      run: async (options, screen) => (await commands()).setup(options, screen),
    },
    {
      name: 'config',
      summary: 'write alert rules, Alertmanager routes and a Grafana dashboard',
      description: "Writes rules.yml, alertmanager.yml and dashboard.json. A project's alerts also go to its owner.",
      options: [
        new Option('--mail-to <address>', 'who gets every alert (required)'),
        new Option('--smtp <place>', 'HOST:PORT of the mail server').default('localhost:25'),
        new Option('--runbook <url>', "where your people read Plenum's page of alerts").default('docs/alerts.md'),
        new Option('--out <folder>', 'where to write (default: monitoring/ENVIRONMENT)'),
        new Option('--force', 'replace files that differ, and keep them as .old'),
      ],
      examples: ['plenum monitor config -e prod --mail-to ops@example.com'],
      run: async (options, screen) => (await commands()).config(options, screen),
    },
  ],
}
