/**
 * Converts each `plenum server` event into a log line: level, text and fields (`facts`). Pure.
 *
 * Invariant (security statement S10): fields contain only names, numbers and locations on this machine. No event
 * contains data that a client sent.
 */
import type { Flaw, LogLevel, ServerEvent } from '../server/index.ts'
import { stackFramesOf, reasonOf } from './error-reason.ts'

/** Events from the server and from the command that runs it. */
export type ServingEvent =
  | ServerEvent
  | { readonly kind: 'started'; readonly version: string; readonly initialized: boolean; readonly sealed: boolean }
  | { readonly kind: 'stopping' }
  | { readonly kind: 'hangup' }
  | { readonly kind: 'tls-renewed'; readonly address: string }
  | { readonly kind: 'tls-kept'; readonly address: string; readonly reason: string }
  | { readonly kind: 'configuration-kept'; readonly reason: string }
  | { readonly kind: 'restart-needed'; readonly what: string }
  | { readonly kind: 'pid-file-left'; readonly path: string; readonly error: unknown }
  | { readonly kind: 'lines-lost'; readonly count: number }

/**
 * The server modules whose log level can be set separately. Modules that also exist in Vault have the same names as in
 * Vault.
 */
export const MODULES = ['core', 'audit', 'listener', 'expiration', 'server'] as const

export type Fact = string | number | boolean | readonly string[]

export interface LogEvent {
  readonly level: LogLevel
  /** The server module that the event comes from. */
  readonly module: (typeof MODULES)[number]
  readonly text: string
  readonly facts: Readonly<Record<string, Fact>>
}

type Describer<E extends ServingEvent> = (event: E) => LogEvent
type Describers = { readonly [K in ServingEvent['kind']]: Describer<Extract<ServingEvent, { kind: K }>> }

function say(
  level: LogLevel,
  module: LogEvent['module'],
  text: string,
  facts: Readonly<Record<string, Fact>> = {},
): LogEvent {
  return { level, module, text, facts }
}

const REJECTION_MESSAGES: Readonly<Record<Flaw, string>> = {
  framing: 'rejected non-HTTP data and closed the connection',
  tls: 'TLS handshake failed',
  late: 'rejected a request that did not arrive in time',
  resets: 'closed an HTTP/2 connection after repeated resets',
  source: 'rejected a request because its X-Forwarded-For header is missing or not allowed',
  method: 'rejected a request with an unsupported method',
  path: 'rejected a request with a malformed path',
  token: 'rejected a request with a malformed token header',
  query: 'rejected a request with a malformed query',
  body: 'rejected a request with a malformed or oversized body',
}

const EVENT_DESCRIBERS: Describers = {
  started: ({ version, initialized, sealed }) => say('info', 'server', 'started', { version, initialized, sealed }),
  stopping: () => say('info', 'server', 'stopping'),
  hangup: () => say('info', 'server', 'SIGHUP: reopening audit logs and reloading certificates and the log level'),
  'tls-renewed': ({ address }) => say('info', 'listener', 'reloaded the TLS certificate', { address }),
  'tls-kept': ({ address, reason }) =>
    say('error', 'listener', `cannot use the new TLS certificate, keeping the old one: ${reason}`, { address }),
  'configuration-kept': ({ reason }) =>
    say('error', 'server', `cannot read the new configuration, keeping the old one: ${reason}`),
  'restart-needed': ({ what }) => say('warn', 'server', `${what} changed in the configuration: restart the server`),
  'pid-file-left': ({ path, error }) =>
    say('warn', 'server', `cannot remove the PID file: ${reasonOf(error)}`, { path }),
  'lines-lost': ({ count }) =>
    say('warn', 'server', 'dropped log lines because the log output was not being read', { count }),
  listening: ({ address, tls }) => say('info', 'listener', 'listening', { address, tls }),
  initialized: ({ shares, threshold }) => say('info', 'core', 'initialized', { shares, threshold }),
  'unseal-progress': ({ progress, threshold }) =>
    say('debug', 'core', 'received an unseal share', { progress, threshold }),
  unsealed: () => say('info', 'core', 'unsealed'),
  sealed: () => say('info', 'core', 'sealed'),
  'mount-made': ({ path, type }) => say('info', 'core', 'mount created', { path, type }),
  'mount-removed': ({ path, type }) => say('info', 'core', 'mount removed', { path, type }),
  'mount-moved': ({ from, to }) => say('info', 'core', 'mount moved', { from, to }),
  'audit-enabled': ({ path, type }) => say('info', 'audit', 'audit device enabled', { path, type }),
  'audit-disabled': ({ path, type }) => say('info', 'audit', 'audit device disabled', { path, type }),
  'audit-opened': ({ path, type }) => say('info', 'audit', 'audit device opened', { path, type }),
  'audit-reopened': ({ path }) => say('info', 'audit', 'audit device reopened', { path }),
  'audit-failed': ({ path, error }) =>
    say(
      'error',
      'audit',
      `audit device ${path} cannot write entries, so requests are rejected unless another device records them: ${reasonOf(error)}`,
      { path },
    ),
  'audit-recovered': ({ path, refused }) =>
    say(
      'warn',
      'audit',
      `audit device ${path} has recovered; requests made during the failure are missing from its log`,
      {
        path,
        refused,
      },
    ),
  'audit-notice': ({ severity, text }) => say(severity, 'audit', text),
  'login-refused': ({ mount, role, secretId }) =>
    say(
      'warn',
      'core',
      secretId === 'expired'
        ? `login failed for role ${role}: the secret_id has expired`
        : `login failed for role ${role}: the secret_id is wrong, was destroyed, or has no uses left`,
      { mount },
    ),
  'login-locked': ({ mount, role, seconds }) =>
    say(
      'warn',
      'core',
      `${role === '' ? 'a user' : `role ${role}`} is locked out for ${seconds} s after too many failed logins`,
      { mount },
    ),
  'tokens-expired': ({ count }) => say('debug', 'expiration', 'removed expired tokens', { count }),
  'slow-request': ({ requestId, operation, mount, milliseconds }) =>
    say('debug', 'core', 'slow request', { request_id: requestId, operation, mount, milliseconds }),
  'request-malformed': ({ flaw, status, code, address, untold }) =>
    say(flaw === 'late' ? 'debug' : 'info', 'listener', REJECTION_MESSAGES[flaw], {
      ...(status === 0 ? {} : { status }),
      ...(code === '' ? {} : { code }),
      ...(address === '' ? {} : { remote_address: address }),
      ...(untold === 0 ? {} : { untold }),
    }),
  'internal-error': ({ error, requestId }) =>
    say('error', 'core', `internal error: ${reasonOf(error)}`, {
      ...(requestId === '' ? {} : { request_id: requestId }),
      at: stackFramesOf(error),
    }),
}

export function logEventOf(event: ServingEvent): LogEvent {
  return (EVENT_DESCRIBERS[event.kind] as Describer<ServingEvent>)(event)
}

/**
 * Returns a filter that lets each distinct error through at most once a minute. Otherwise, a problem such as a full
 * disk could flood the log.
 */
export function onceAMinute(now: () => number): (news: LogEvent) => boolean {
  const told = new Map<string, number>()
  return ({ level, text }) => {
    if (level !== 'error') return true
    const time = now()
    if (time - (told.get(text) ?? Number.NEGATIVE_INFINITY) < QUIET_MS) return false
    // Remove expired messages, so that the map does not keep growing while the server runs.
    for (const [old, at] of told) if (time - at >= QUIET_MS) told.delete(old)
    told.set(text, time)
    return true
  }
}

const QUIET_MS = 60_000
