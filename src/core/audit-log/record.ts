/**
 * Parses an audit log line into a record. A server writes two lines per request. The second line repeats the first and
 * adds the outcome, so only the second is parsed. A record never includes a body or a token, because these are in
 * plaintext if the audit device writes a raw log.
 */
import { parseRecord } from '../../base/json/record.ts'
export interface AuditCaller {
  /**
   * The kind of caller. It is `token` if the token was created without a login, or if the server did not recognize the
   * caller.
   */
  readonly kind: 'role' | 'person' | 'token'
  /** The name of the role or user, or else the token's display name. Empty for an unknown caller. */
  readonly name: string
  /** The token's own policies and those of its groups. */
  readonly policies: readonly string[]
  /** The token's accessor as logged, which is usually hashed (`sys/audit-hash`). Empty for a batch token. */
  readonly accessor: string
  readonly metadata: Readonly<Record<string, unknown>>
  readonly address: string
}

export interface AuditRecord {
  /** The request time in Unix milliseconds, by the server's clock. */
  readonly time: number
  /** The caller. For a login request, the identity that logged in. */
  readonly who: AuditCaller
  /** The Vault operation: read, list, create, update, patch, delete, … */
  readonly operation: string
  /** The request path as written in policies, such as `secret/data/…`. */
  readonly path: string
  /** Empty for the root namespace. */
  readonly namespace: string
  /** `empty` means a read or list that was allowed but found nothing. */
  readonly outcome: 'ok' | 'empty' | 'denied' | 'failed'
  /** The accessor of the request's mount. Older servers do not log it. */
  readonly mountAccessor?: string
  readonly isLogin: boolean
  /** For a login request: the log's hash of the role or role ID. Absent in a raw log. */
  readonly roleHash?: string
  /** For a Kubernetes or JWT login: the role, if the log does not hash it. */
  readonly roleName?: string
  /** For a Kubernetes or JWT login: the log's hash of the token. Absent in a raw log. */
  readonly jwtHash?: string
  /** For a read of a role that has exactly one policy: the log's hash of the policy's name. */
  readonly policyHash?: string
  /** The client's port. Together with the caller's address, it identifies the network connection. */
  readonly clientPort?: number
  /**
   * Set if a login that is logged as failed may actually have succeeded. An OpenBao standby logs the same error whether
   * a login fails or is forwarded to the active node.
   */
  readonly mayBeForwarded?: true
  /**
   * Set if the request claims to come from `plenum monitor`. Any client can make that claim, so never use this flag to
   * hide who read a secret.
   */
  readonly isProbe?: true
  /** Set if the reader claims that it only checks the value, and will not log in with it. */
  readonly isCheck?: true
  /** Set if the request writes the password of a user in an auth method. */
  readonly setsPassword?: true
  /** The version of a KV v2 entry, if the response includes it. */
  readonly version: number | undefined
}

/**
 * `plenum monitor` sometimes uses another client's credentials. It then adds this request parameter, so that the audit
 * log can distinguish the monitor from that client.
 */
export const PROBE = 'plenum_monitor'
/** Marks the reads of `verify` and `why`, so that a rotation does not wait for the machine that made them. */
export const CHECK = 'plenum_check'

/**
 * Checks whether the record belongs to `namespace` (default: the root namespace). One log contains the requests of all
 * namespaces, which may use the same paths and names.
 */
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
const isHash = (value: unknown): value is string => text(value).startsWith('hmac-')

/** Parses one log line. Text before the first brace, such as an audit device's prefix, is ignored. */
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
  const sent = fields(fields(entry['request'])['data'])
  const role = text(sent['role_id'] ?? sent['role'])
  const policies = data['token_policies']
  const policy = Array.isArray(policies) && policies.length === 1 ? policies[0] : undefined
  return {
    time,
    who: callerOf(fields(isLogin ? response['auth'] : entry['auth']), text(address)),
    operation,
    path: text(path),
    namespace: text(fields(namespace)['path']),
    outcome: outcomeOf(text(entry['error']), operation, response),
    mountAccessor: text(mount),
    isLogin,
    ...(isHash(role) ? { roleHash: role } : {}),
    ...('jwt' in sent && !isHash(sent['role']) ? { roleName: text(sent['role']) } : {}),
    ...(isHash(sent['jwt']) ? { jwtHash: sent['jwt'] } : {}),
    ...(isHash(policy) ? { policyHash: policy } : {}),
    ...(typeof port === 'number' ? { clientPort: port } : {}),
    ...(entry['error'] === 'invalid request' && LOGIN.test(text(path)) ? { mayBeForwarded: true } : {}),
    ...(PROBE in sent ? { isProbe: true } : {}),
    ...(CHECK in sent ? { isCheck: true } : {}),
    ...(USER.test(text(path)) && 'password' in sent ? { setsPassword: true } : {}),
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
  // Many users log in through the same OIDC role, so only the display name identifies them.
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
