/**
 * `sys/metrics`: server metrics in Vault's JSON format or the Prometheus text format. Metrics that also exist in Vault
 * keep their Vault names.
 */
import {
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type Route,
} from '../../logical/index.ts'
import type { DurationSummary } from '../../logical/durations.ts'
import { stringField } from '../../logical/fields.ts'
import type { FactsPort, TokenCount } from './facts.ts'
import { labelsText } from '../../../base/text/exposition.ts'

interface Named {
  /** The dot-separated name, as in Vault's JSON format. */
  readonly name: string
  readonly help: string
}

export type Metric = Named &
  (
    | {
        readonly kind: 'gauge' | 'counter'
        readonly value: number
        readonly labels: Readonly<Record<string, string>>
      }
    /** A summary of durations, in milliseconds. */
    | { readonly kind: 'summary'; readonly summary: DurationSummary }
  )

export function metricsRoutes(facts: FactsPort, now: () => number): Route[] {
  const read = ({ data }: LogicalRequest): LogicalResponse => {
    const format = stringField(data, 'format') ?? ''
    const metrics = metricsOf(facts, facts.tokensLately())
    if (format === 'prometheus')
      return { kind: 'raw', status: 200, body: inPrometheus(metrics), contentType: 'text/plain; version=0.0.4' }
    if (format !== '') throw invalidRequest('metric response format must be empty or "prometheus"')
    return { kind: 'document', data: inJson(metrics, now()) }
  }
  return [
    {
      pattern: /metrics/,
      about: 'Returns server metrics for monitoring.',
      fields: {
        format: { type: 'string', in: 'query', about: 'The output format: `prometheus`, or omit it for JSON.' },
      },
      operations: { read },
    },
  ]
}

function metricsOf(facts: FactsPort, { stored, expiring }: TokenCount): readonly Metric[] {
  const valueOf =
    (kind: 'gauge' | 'counter') =>
    (name: string, help: string, value: number, labels = {}): Metric => ({ kind, name, help, value, labels })
  const gauge = valueOf('gauge')
  const counter = valueOf('counter')
  const summary = (name: string, help: string, of: DurationSummary): Metric => ({
    kind: 'summary',
    name,
    help,
    summary: of,
  })
  const times = facts.times()
  const { logical, auth } = facts.mounts()
  const { rss, heapUsed } = facts.memory()
  const devices = facts.audit()
  const mounts = 'Number of mounts, by type.'
  return [
    gauge('vault.core.unsealed', '1 while the server is unsealed.', 1),
    gauge('vault.core.active', 'Always 1, because this server is the only node.', 1),
    gauge('vault.core.in_flight_requests', 'Number of requests in progress.', facts.underWay().length),
    gauge('vault.core.mount_table.num_entries', mounts, logical, { type: 'logical' }),
    gauge('vault.core.mount_table.num_entries', mounts, auth, { type: 'auth' }),
    gauge('vault.token.count', 'Live service tokens, counted once a minute.', stored),
    gauge('vault.expire.num_leases', 'Number of tokens that have an expiry, counted once a minute.', expiring),
    gauge('vault.identity.num_entities', 'Number of identity entities.', facts.entities()),
    gauge('vault.runtime.sys_bytes', 'Resident memory of the process, in bytes.', rss),
    gauge('vault.runtime.alloc_bytes', 'Heap memory in use, in bytes.', heapUsed),
    summary('vault.core.handle_request', 'Duration of authenticated requests, in milliseconds.', times.requests),
    summary(
      'vault.core.handle_login_request',
      'Duration of logins and other unauthenticated requests, in milliseconds.',
      times.logins,
    ),
    summary(
      'vault.audit.log_request',
      'Time to write a request entry to the audit devices, in milliseconds.',
      times.audit.requests,
    ),
    summary(
      'vault.audit.log_response',
      'Time to write a response entry to the audit devices, in milliseconds.',
      times.audit.responses,
    ),
    ...facts
      .answers()
      .map(({ operation, status, count }) =>
        counter('vault.core.answers', 'Responses sent since the process started.', count, { operation, status }),
      ),
    counter('vault.core.logins', 'Logins that issued a token.', facts.logins()),
    ...devices.map(({ path, stored: taken }) =>
      counter('vault.audit.log_entries', 'Entries written to an audit device since the last unseal.', taken, {
        device: path,
      }),
    ),
    ...devices.map(({ path, refused }) =>
      counter('vault.audit.log_failures', 'Entries that an audit device failed to write.', refused, { device: path }),
    ),
  ]
}

/**
 * Formats metrics in Vault's JSON format. Counters are totals since the process started, and summaries cover a recent
 * window.
 */
export function inJson(metrics: readonly Metric[], now: number): JsonObject {
  const seconds = new Date(now).toISOString().slice(0, 19).replace('T', ' ')
  const of = (kind: Metric['kind'], show: (metric: Metric) => JsonObject): JsonObject[] =>
    metrics.filter((metric) => metric.kind === kind).map(show)
  return {
    Timestamp: `${seconds} +0000 UTC`,
    Gauges: of('gauge', shown),
    Points: [],
    Counters: of('counter', shown),
    Samples: of('summary', shown),
  }
}

function shown(metric: Metric): JsonObject {
  const { kind, name } = metric
  switch (kind) {
    case 'gauge':
      return { Name: name, Value: metric.value, Labels: { ...metric.labels } }
    case 'counter':
      return { Name: name, Count: metric.value, Sum: metric.value, Labels: { ...metric.labels } }
    case 'summary': {
      const { over, count, sum, least, most, mean, deviation } = metric.summary.lately
      return {
        Name: name,
        Count: count,
        // The sum per second, as in Vault.
        Rate: (sum / over) * 1000,
        Sum: sum,
        Min: least,
        Max: most,
        Mean: mean,
        Stddev: deviation,
        Labels: {},
      }
    }
  }
}

/** Formats metrics for Prometheus. Metrics with the same name must be adjacent, as the format requires. */
export function inPrometheus(metrics: readonly Metric[]): string {
  const lines: string[] = []
  let before = ''
  for (const metric of metrics) {
    const { kind, help } = metric
    const name = metric.name.replaceAll('.', '_')
    if (name !== before) lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} ${kind}`)
    before = name
    if (kind === 'summary') {
      const { count, sum, lately } = metric.summary
      for (const share of QUANTILES) lines.push(`${name}{quantile="${share}"} ${lately.quantile(share)}`)
      lines.push(`${name}_sum ${sum}`, `${name}_count ${count}`)
    } else {
      lines.push(`${name}${labelsText(metric.labels)} ${metric.value}`)
    }
  }
  return `${lines.join('\n')}\n`
}

const QUANTILES = [0.5, 0.9, 0.99]
