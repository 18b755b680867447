/** Generates the configuration files for Prometheus, Alertmanager and Grafana. Pure. */
import { createHash } from 'node:crypto'
import { stringify } from 'yaml'
import type { Project } from '../../../hub/index.ts'
import { type Alert, ALERTS, MUTES } from './alerts.ts'
import { labelsText } from '../../../base/text/exposition.ts'
import { METRICS, type Scope } from '../../../core/health/metrics.ts'

const nameOf = ({ hub, environment }: Scope): string => `plenum-${hub}-${environment}`

/**
 * Serializes as YAML 1.1, which Prometheus and Alertmanager use. Otherwise an environment named `no` would be read as
 * false.
 */
function yamlText(value: unknown): string {
  return `# Written by \`plenum monitor config\`.\n${stringify(value, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false })}`
}

/** Returns the Prometheus alert rules. `runbook` is the URL where users can read docs/reference/alerts.md. */
export function rulesText(scope: Scope, runbook: string): string {
  const rule = ({ name, minutes, severity, summary }: Omit<Alert, 'when'>, expr: string) => ({
    alert: name,
    expr,
    for: `${minutes}m`,
    labels: { severity },
    // Escape `{` in the URL, because Prometheus treats annotations as templates.
    annotations: { summary, runbook_url: `${runbook.replaceAll('{', '%7B')}#${name.toLowerCase()}` },
  })
  const rules = [
    rule(
      { name: 'PlenumMonitorDown', severity: 'critical', minutes: 5, summary: 'the hub is not being monitored' },
      `absent(plenum_check_ok${labelsText(scope)})`,
    ),
    ...ALERTS.map(({ when: [metric, is, limit, only], ...alert }) =>
      rule(alert, `${metric}${labelsText({ ...scope, ...only })} ${is} ${limit}`),
    ),
  ]
  return yamlText({ groups: [{ name: nameOf(scope), rules }] })
}

/** Checks an email address. Braces are not allowed, because Alertmanager treats addresses as templates. */
export function isMailAddress(text: string | undefined): text is string {
  return /^[\w.+'-]+@[\w.-]+$/.test(text ?? '')
}

export interface Mail {
  /** The email address that receives all alerts. */
  readonly mailTo: string
  /** The mail server, as HOST:PORT. */
  readonly smtp: string
}

export function routesText(scope: Scope, projects: readonly Project[], { mailTo, smtp }: Mail): string {
  const all = nameOf(scope)
  const owned = projects.flatMap(({ name, owner }) =>
    isMailAddress(owner) && owner !== mailTo ? { project: name, name: `${all}-${name}`, to: owner } : [],
  )
  const toOwners = owned.map(({ project, name }) => ({
    receiver: name,
    matchers: [labelsText({ project })],
    continue: true,
  }))
  return yamlText({
    global: { smtp_smarthost: smtp, smtp_from: mailTo, smtp_require_tls: !/^(?:localhost|127\.0\.0\.1):/.test(smtp) },
    route: {
      receiver: all,
      routes: [
        {
          matchers: [labelsText(scope)],
          group_by: ['alertname', 'hub', 'environment', 'project'],
          routes: [...toOwners, { receiver: all }],
        },
      ],
    },
    receivers: [{ name: all, to: mailTo }, ...owned].map(({ name, to }) => ({
      name,
      email_configs: [{ to, send_resolved: true }],
    })),
    inhibit_rules: MUTES.map(({ source, targets, equal }) => ({
      source_matchers: [`alertname="${source}"`],
      target_matchers: [`alertname=~"${targets.join('|')}"`],
      equal: ['hub', 'environment', ...equal],
    })),
  })
}

/** Returns the Grafana dashboard, with one panel for the firing alerts and one panel per metric. */
export function dashboardText(scope: Scope): string {
  const datasource = { type: 'prometheus', uid: '$datasource' }
  const shown = [['ALERTS', 'Firing alerts'] as const, ...Object.entries(METRICS)]
  const panels = shown.map(([metric, title], index) => {
    const series = metric + labelsText(metric === 'ALERTS' ? { ...scope, alertstate: 'firing' } : scope)
    const [isRate, isTime] = [metric.endsWith('_total'), metric.endsWith('_seconds')]
    const expr = `max without (hub, environment, job, instance) (${isRate ? `rate(${series}[5m])` : series})`
    return {
      id: index + 1,
      title,
      type: isTime ? 'stat' : 'timeseries',
      datasource,
      gridPos: { x: (index % 3) * 8, y: Math.floor(index / 3) * 8, w: 8, h: 8 },
      fieldConfig: {
        defaults: { unit: isTime ? 's' : isRate ? 'reqps' : 'none', color: { mode: 'palette-classic' } },
        overrides: [],
      },
      targets: [{ refId: 'A', datasource, expr, instant: isTime }],
    }
  })
  const dashboard = {
    // Grafana limits a UID to 40 characters.
    uid: `plenum-${createHash('sha256').update(labelsText(scope)).digest('hex').slice(0, 16)}`,
    title: `Plenum: ${scope.hub} (${scope.environment})`,
    schemaVersion: 39,
    refresh: '1m',
    time: { from: 'now-24h', to: 'now' },
    templating: { list: [{ name: 'datasource', type: 'datasource', query: 'prometheus' }] },
    panels,
  }
  return `${JSON.stringify(dashboard, undefined, 2)}\n`
}
