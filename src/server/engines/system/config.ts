/**
 * `sys/config/cors` lists the browser origins that may call this server. `sys/config/auditing/request-headers` lists
 * the request headers that are written to the audit log. Both lists are empty by default, and both endpoints require
 * sudo.
 */
import {
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type Route,
} from '../../logical/index.ts'
import { boolField, stringListField } from '../../logical/fields.ts'

/** The CORS settings. Without them, no cross-origin requests are allowed. */
export interface CorsConfig {
  /** `['*']`, or origins as browsers send them: `https://example.com`. */
  readonly allowedOrigins: readonly string[]
  /** Headers allowed in addition to `CORS_HEADERS`. */
  readonly allowedHeaders: readonly string[]
}

/** The headers to write to the audit log, by lowercase name. If `hmac` is true, the header's value is hashed. */
export type AuditedHeaders = Readonly<Record<string, { readonly hmac: boolean }>>

interface Settable<T> {
  get(): T
  change(change: (now: T) => T): Promise<void>
}

export interface ConfigPort {
  readonly cors: Settable<CorsConfig | null>
  readonly auditedHeaders: Settable<AuditedHeaders>
}

/** Vault's default CORS headers, which browser-based Vault clients send. */
export const CORS_HEADERS: readonly string[] = [
  'Content-Type',
  'X-Requested-With',
  'X-Vault-AWS-IAM-Server-ID',
  'X-Vault-MFA',
  'X-Vault-No-Request-Forwarding',
  'X-Vault-Wrap-Format',
  'X-Vault-Wrap-TTL',
  'X-Vault-Policy-Override',
  'Authorization',
  'X-Vault-Token',
]
/** Headers that can contain tokens, and so are never written to the audit log. */
const NEVER_LOGGED = new Set(['authorization', 'cookie', 'proxy-authorization', 'x-vault-token'])
const HEADER_NAME = /^[!#$%&'*+.^_`|~\w-]+$/

export function configRoutes({ cors, auditedHeaders }: ConfigPort): Route[] {
  const done = async (change: Promise<void>): Promise<LogicalResponse> => {
    await change
    return { kind: 'none' }
  }
  return [
    {
      pattern: /config\/cors/,
      about: 'Configures CORS: which browser origins may call this server.',
      fields: {
        allowed_origins: {
          type: 'list',
          about: 'The allowed origins, exactly as browsers send them, or a single `*` to allow all.',
        },
        allowed_headers: { type: 'list', about: 'Request headers to allow in addition to the standard Vault headers.' },
      },
      operations: {
        read: () => ({ kind: 'data', data: shownCors(cors.get()) }),
        update: ({ data }) => {
          const config = corsOf(data)
          return done(cors.change(() => config))
        },
        delete: () => done(cors.change(() => null)),
      },
    },
    {
      pattern: /config\/auditing\/request-headers\/?/,
      about: 'Lists the request headers that are written to the audit log.',
      fields: {},
      operations: { read: () => ({ kind: 'data', data: { headers: shownHeaders(auditedHeaders.get()) } }) },
    },
    {
      pattern: /config\/auditing\/request-headers\/(?<header>[^/]+)/,
      about: 'Configures whether a request header is written to the audit log.',
      fields: {
        header: { type: 'string', in: 'path', about: 'The name of the header.' },
        hmac: { type: 'bool', about: "Whether the header's value is hashed in the audit log." },
      },
      operations: {
        read: (_, { header: name = '' }) => {
          const setting = Object.hasOwn(auditedHeaders.get(), name.toLowerCase())
            ? auditedHeaders.get()[name.toLowerCase()]
            : undefined
          if (setting === undefined) throw invalidRequest('Could not find header in config')
          return { kind: 'data', data: shownHeaders({ [name]: setting }) }
        },
        update: (request, { header: name = '' }) =>
          done(auditedHeaders.change(withHeader(name.toLowerCase(), request))),
        delete: (_, { header: name = '' }) => done(auditedHeaders.change((now) => without(now, name.toLowerCase()))),
      },
    },
  ]
}

function corsOf(data: JsonObject): CorsConfig {
  const allowedOrigins = stringListField(data, 'allowed_origins')?.filter((origin) => origin !== '') ?? []
  if (allowedOrigins.length === 0) throw invalidRequest('at least one origin or the wildcard must be provided')
  if (allowedOrigins.includes('*') && allowedOrigins.length > 1)
    throw invalidRequest("to allow all origins the '*' must be the only value for allowed_origins")
  const allowedHeaders = stringListField(data, 'allowed_headers')?.filter((header) => header !== '') ?? []
  if (!allowedHeaders.every((header) => HEADER_NAME.test(header)))
    throw invalidRequest('allowed_headers contains an invalid header name')
  return { allowedOrigins, allowedHeaders }
}

function shownCors(config: CorsConfig | null): JsonObject {
  if (config === null) return { enabled: false }
  return {
    enabled: true,
    allowed_origins: [...config.allowedOrigins],
    allowed_headers: [...CORS_HEADERS, ...config.allowedHeaders],
  }
}

function withHeader(name: string, { data }: LogicalRequest): (now: AuditedHeaders) => AuditedHeaders {
  if (!HEADER_NAME.test(name)) throw invalidRequest('invalid header name')
  if (NEVER_LOGGED.has(name)) throw invalidRequest('this header cannot be audited because it can contain a token')
  const hmac = boolField(data, 'hmac') ?? false
  return (now) => ({ ...without(now, name), [name]: { hmac } })
}

function without(headers: AuditedHeaders, name: string): AuditedHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([other]) => other !== name))
}

function shownHeaders(headers: AuditedHeaders): JsonObject {
  return Object.fromEntries(Object.entries(headers).map(([name, { hmac }]) => [name, { hmac }]))
}
