/**
 * Read-only endpoints with information about the server and its host: `version-history`, `host-info`, `in-flight-req`,
 * `config/state/sanitized`, `internal/counters`, `replication/status` and `experiments`. None of them returns secrets.
 */
import { type JsonObject, LogicalError, type LogicalResponse, type Route } from '../../logical/index.ts'
import { formatInstant } from '../../logical/duration.ts'
import type { DurationSummary } from '../../logical/durations.ts'

export interface FactsPort {
  /** Returns the server versions that have run on this store, oldest first. `installed` is in Unix milliseconds. */
  versions(): readonly { readonly version: string; readonly installed: number }[]
  /** Returns the startup configuration, without secrets or key file paths. */
  config(): JsonObject
  underWay(): readonly InFlightRequest[]
  /** Returns the response counts since the process started. */
  answers(): readonly ResponseCount[]
  /** Returns the number of logins that issued a token. */
  logins(): number
  /**
   * Returns timing statistics for authenticated requests, for audit writes and (in `logins`) for unauthenticated
   * requests.
   */
  times(): {
    readonly requests: DurationSummary
    readonly logins: DurationSummary
    readonly audit: { readonly requests: DurationSummary; readonly responses: DurationSummary }
  }
  audit(): readonly { readonly path: string; readonly stored: number; readonly refused: number }[]
  mounts(): { readonly logical: number; readonly auth: number }
  /** Returns the process's memory use, in bytes. */
  memory(): { readonly rss: number; readonly heapUsed: number }
  entities(): number
  /** Counts the service tokens, and how many of them have an expiry. */
  tokens(): TokenCount
  /** Returns a recently cached result of `tokens`. */
  tokensLately(): TokenCount
  host(): JsonObject
}

export interface InFlightRequest {
  readonly id: string
  /** The request's start time, in Unix milliseconds. */
  readonly start: number
  readonly address: string
  readonly port: number
  /** The URL path, for example `/v1/sys/mounts`. */
  readonly path: string
  readonly method: string
}

/** The number of responses for one operation and status class. `status` is the class, for example `2xx`. */
export interface ResponseCount {
  readonly operation: string
  readonly status: string
  readonly count: number
}

export interface TokenCount {
  readonly stored: number
  readonly expiring: number
}

export function factRoutes(facts: FactsPort, now: () => number): Route[] {
  const reading = (pattern: RegExp, about: string, read: () => LogicalResponse): Route => ({
    pattern,
    about,
    fields: {},
    operations: { read },
  })
  const data = (of: JsonObject): LogicalResponse => ({ kind: 'data', data: of })
  return [
    {
      pattern: /version-history\/?/,
      about: 'Lists the server versions that have run on this store.',
      fields: {},
      operations: { list: () => history(facts) },
    },
    reading(/host-info/, 'Returns information about the host and its resource usage.', () =>
      data({ timestamp: formatInstant(now()), ...facts.host() }),
    ),
    reading(/in-flight-req/, 'Returns the requests that are in progress.', () => ({
      kind: 'document',
      data: inFlight(facts),
    })),
    reading(/config\/state\/sanitized/, "Returns the server's startup configuration, without secrets.", () =>
      data(facts.config()),
    ),
    reading(/internal\/counters\/requests/, 'No longer available: Vault has removed this endpoint.', () => {
      throw new LogicalError('unsupported-path', 'The functionality has been removed on this path', 'bare')
    }),
    reading(/internal\/counters\/tokens/, 'Returns the number of service tokens.', () =>
      data({ counters: { service_tokens: { total: facts.tokens().stored } } }),
    ),
    reading(/internal\/counters\/entities/, 'Returns the number of entities.', () =>
      data({ counters: { entities: { total: facts.entities() } } }),
    ),
    reading(/replication\/status/, 'Returns the replication status, which is always disabled.', () =>
      data({ mode: 'disabled' }),
    ),
    reading(/experiments/, 'Lists the available experiments. This server has none.', () =>
      data({ available: [], enabled: [] }),
    ),
  ]
}

function history(facts: FactsPort): LogicalResponse {
  const versions = facts.versions()
  const info = versions.map(({ version, installed }, index): [string, JsonObject] => [
    version,
    {
      timestamp_installed: formatInstant(installed),
      previous_version: versions[index - 1]?.version ?? null,
      build_date: '',
    },
  ])
  return { kind: 'list', keys: versions.map(({ version }) => version), more: { key_info: Object.fromEntries(info) } }
}

function inFlight(facts: FactsPort): JsonObject {
  return Object.fromEntries(
    facts.underWay().map(({ id, start, address, port, path, method }): [string, JsonObject] => [
      id,
      {
        start_time: formatInstant(start),
        client_remote_address: address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`,
        request_path: path,
        request_method: method,
      },
    ]),
  )
}
