/**
 * One line of an audit log -> one record. A server writes two lines for a request. The second repeats the first and
 * adds the outcome, so only that one is parsed. A record holds no body and no token, because a raw log has them in clear.
 */
import { parseRecord } from '../../base/json/record.ts'
export interface AuditCaller {
  /** `token` stands for one that no login made, and for a caller that the server did not know. */
  readonly kind: 'role' | 'person' | 'token'
  /** The name of the role or person, else the token's display name. Empty for an unknown caller. */
  readonly name: string
  /** The token's own policies and those of its groups. */
  readonly policies: readonly string[]
  /** As the log has it, which is usually hashed (`sys/audit-hash`). Empty for a batch token. */
  readonly accessor: string
  readonly metadata: Readonly<Record<string, unknown>>
  readonly address: string
}

export interface AuditRecord {
  /** Unix milliseconds, by the server's clock. */
  readonly time: number
  /** For a login, this is who signed in. */
  readonly who: AuditCaller
  /** read, list, create, update, patch, delete, … */
  readonly operation: string
  /** As a policy names it: `secret/data/…`. */
  readonly path: string
  /** Empty for the root namespace. */
  readonly namespace: string
  /** `empty` is a read or list that was allowed and found nothing. */
  readonly outcome: 'ok' | 'empty' | 'denied' | 'failed'
  /** Older servers do not log it. */
  readonly mountAccessor?: string
  readonly isLogin: boolean
  /** With the caller's address, it names the connection. */
  readonly clientPort?: number
  /** A login that failed with the error that a standby of OpenBao also logs when it forwards one. */
  readonly mayBeForwarded?: true
  /** The request says that the monitor made it. Any client can say so: never let this hide who read a secret. */
  readonly isProbe?: true
  /** The request writes the password of a user of an auth method. */
  readonly setsPassword?: true
  /** The version of a KV 2 entry, where the answer names it. */
  readonly version: number | undefined
}

/** The parameter with which the monitor marks what it asks in a reader's name. */
export const PROBE = 'plenum_monitor'

/** One log has the requests of all namespaces, whose paths and names may be the same. Default: the root namespace. */
export function isOfNamespace(record: AuditRecord, namespace = ''): boolean {
  return record.namespace === namespace || bare(record.namespace) === bare(namespace)
}

const bare = (namespace: string): string => namespace.replaceAll(/^\/|\/$/g, '').replace(/^root$/, '')

const LOGIN = /^auth\/.+\/login$/
const USER = /^auth\/[^/]+\/users\//

type Fields = Readonly<Record<string, unknown>>
const NONE: Fields = {}
const fields = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : NONE)
const text = (value: unknown): string => (typeof value === 'string' ? value : '')

/** What stands before the first brace, such as a device's prefix, is passed over. */
export function parseLine(line: string): AuditRecord | 'request' | 'damaged' {
  if (line.endsWith('}') && line.includes('"type":"request"') && !line.includes('response"')) return 'request'
  const entry = parseRecord(line.slice(Math.max(0, line.indexOf('{')))) ?? NONE
  if (entry['type'] === 'request') return 'request'
  const { operation, path, namespace, remote_address: address, mount_accessor: mount } = fields(entry['request'])
  const time = Date.parse(text(entry['time']))
  if (entry['type'] !== 'response' || Number.isNaN(time) || typeof operation !== 'string') return 'damaged'
  const response = fields(entry['response'])
  const data = fields(response['data'])
  const isLogin = fields(response['auth']) !== NONE && !text(path).startsWith('auth/token/')
  const version = fields(data['metadata'])['version'] ?? data['version']
  const port = fields(entry['request'])['remote_port']
  return {
    time,
    who: callerOf(fields(isLogin ? response['auth'] : entry['auth']), text(address)),
    operation,
    path: text(path),
    namespace: text(fields(namespace)['path']),
    outcome: outcomeOf(text(entry['error']), operation, response),
    mountAccessor: text(mount),
    isLogin,
    ...(typeof port === 'number' ? { clientPort: port } : {}),
    ...(entry['error'] === 'invalid request' && LOGIN.test(text(path)) ? { mayBeForwarded: true } : {}),
    ...(PROBE in fields(fields(entry['request'])['data']) ? { isProbe: true } : {}),
    ...(USER.test(text(path)) && 'password' in fields(fields(entry['request'])['data']) ? { setsPassword: true } : {}),
    version: typeof version === 'number' ? version : undefined,
  }
}

function outcomeOf(error: string, operation: string, { data, wrap_info: wrapped }: Fields): AuditRecord['outcome'] {
  if (error !== '') return error.includes('permission denied') ? 'denied' : 'failed'
  if (operation !== 'read' && operation !== 'list') return 'error' in fields(data) ? 'failed' : 'ok'
  const isDeleted =
    fields(data)['http_status_code'] === 404 || (fields(data)['data'] === null && 'metadata' in fields(data))
  return isDeleted || fields(data ?? wrapped) === NONE ? 'empty' : 'ok'
}

function callerOf(auth: Fields, address: string): AuditCaller {
  const { policies, accessor, display_name: shown } = auth
  const metadata = fields(auth['metadata'])
  const person = text(metadata['username'])
  // Many people sign in through one OIDC role, and only the display name tells them apart.
  const role = text(metadata['role_name']) || (text(metadata['role']) && text(shown))
  return {
    kind: person !== '' ? 'person' : role !== '' ? 'role' : 'token',
    name: person || role || text(shown),
    policies: Array.isArray(policies) ? policies.map(text) : [],
    accessor: text(accessor),
    metadata,
    address,
  }
}
