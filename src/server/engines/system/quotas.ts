/** `sys/quotas`: manages rate limits and their configuration. Requests are counted in `server/quota`. */
import {
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type Route,
} from '../../logical/index.ts'
import { boolField, durationField, numberField, stringField, stringListField } from '../../logical/fields.ts'
import type { RateLimitRule } from '../../quota/index.ts'
import type { QuotasPort, SystemHost } from './host.ts'

export function quotaRoutes(host: SystemHost): Route[] {
  const { quotas } = host
  return [
    {
      pattern: /quotas\/rate-limit\/?/,
      about: 'Lists the names of all rate limits.',
      fields: {},
      operations: { list: () => ({ kind: 'list', keys: quotas.list().map(({ name }) => name) }) },
    },
    {
      pattern: /quotas\/rate-limit\/(?<name>[^/]+)/,
      about: 'Manages a rate limit: the number of requests allowed per client address in each interval.',
      fields: {
        name: { type: 'string', in: 'path', about: 'The name of the rate limit.' },
        rate: { type: 'number', about: 'Number of requests allowed per interval.' },
        interval: { type: 'duration', about: 'The interval that the rate applies to. Defaults to one second.' },
        block_interval: {
          type: 'duration',
          about:
            'How long to block a client address that exceeds the limit. If 0, only the requests over the limit are rejected.',
        },
        path: {
          type: 'string',
          about: 'The mount, or path within a mount, that the limit applies to. If empty, it applies to all requests.',
        },
        role: { type: 'string', about: 'Must be empty: per-role rate limits are not supported.' },
      },
      operations: {
        read: (_, { name = '' }) => {
          const rule = quotas.get(name)
          return rule === undefined ? { kind: 'none' } : { kind: 'data', data: shown(rule) }
        },
        update: async ({ data }, { name = '' }) => {
          await quotas.put(ruleOf(host, name, data))
          return { kind: 'none' }
        },
        delete: async (_, { name = '' }) => {
          await quotas.delete(name)
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /quotas\/config/,
      about: 'Reads or updates the settings shared by all rate limits.',
      fields: {
        rate_limit_exempt_paths: { type: 'list', about: 'Paths that are exempt from all rate limits.' },
        enable_rate_limit_audit_logging: {
          type: 'bool',
          about: 'Whether rate-limited requests are written to the audit log.',
        },
        enable_rate_limit_response_headers: { type: 'bool', about: 'Whether responses include rate limit headers.' },
      },
      operations: {
        read: () => ({
          kind: 'data',
          data: {
            rate_limit_exempt_paths: [...quotas.config.exemptPaths],
            enable_rate_limit_audit_logging: quotas.config.auditRefusals,
            enable_rate_limit_response_headers: quotas.config.responseHeaders,
          },
        }),
        update: (request) => configure(quotas, request),
      },
    },
  ]
}

async function configure(quotas: QuotasPort, { data }: LogicalRequest): Promise<LogicalResponse> {
  const paths = stringListField(data, 'rate_limit_exempt_paths')?.map((path) => path.replace(/^\/+/, ''))
  const audit = boolField(data, 'enable_rate_limit_audit_logging')
  const headers = boolField(data, 'enable_rate_limit_response_headers')
  await quotas.configure((now) => ({
    exemptPaths: paths ?? now.exemptPaths,
    auditRefusals: audit ?? now.auditRefusals,
    responseHeaders: headers ?? now.responseHeaders,
  }))
  return { kind: 'none' }
}

function ruleOf(host: SystemHost, name: string, data: JsonObject): RateLimitRule {
  const rate = numberField(data, 'rate') ?? 0
  if (!(rate > 0)) throw invalidRequest("'rate' is invalid")
  const intervalSeconds = durationField(data, 'interval') ?? 0
  if ((stringField(data, 'role') ?? '') !== '') throw invalidRequest('per-role rate limits are not supported')
  return {
    name,
    ...placeOf(host, (stringField(data, 'path') ?? '').replace(/^\/+/, '')),
    rate,
    // As in Vault, 0 means the default of one second.
    intervalSeconds: intervalSeconds === 0 ? 1 : intervalSeconds,
    blockIntervalSeconds: durationField(data, 'block_interval') ?? 0,
  }
}

function placeOf(host: SystemHost, path: string): Pick<RateLimitRule, 'mount' | 'suffix'> {
  if (path === '') return { mount: '', suffix: '' }
  const mount = host.mountOf(path)?.fullPath
  if (mount === undefined) throw invalidRequest(`invalid mount path ${JSON.stringify(path)}`)
  return { mount, suffix: path.slice(mount.length) }
}

/** Builds the response for a rate limit. Do not add fields: hvac compares the whole response. */
function shown(rule: RateLimitRule): JsonObject {
  return {
    type: 'rate-limit',
    name: rule.name,
    path: rule.mount + rule.suffix,
    rate: rule.rate,
    interval: rule.intervalSeconds,
    block_interval: rule.blockIntervalSeconds,
    role: '',
  }
}
