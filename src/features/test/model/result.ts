/**
 * The result of testing one connection. All messages are written by Plenum and never quote a value, a server's response
 * or a hook's output.
 */
import type { Sensitive } from '../../../base/sensitive/index.ts'

/**
 * `unverified` means that the server responded, but the test could not confirm that the login works or that a task can
 * use the connection.
 */
export type TestStatus = 'ok' | 'failed' | 'unverified' | 'untested'

/**
 * The step at which a test failed. `request` is anything after the login, and `hook` is an unclassified failure in
 * Airflow's hook.
 */
export type TestStep = 'lookup' | 'settings' | 'dns' | 'tcp' | 'tls' | 'login' | 'request' | 'hook'

export interface Verdict {
  readonly status: TestStatus
  /** The step that failed, or null if the test did not fail. */
  readonly step: TestStep | null
  readonly message: string
  readonly hint: string | null
  /** The error of the server or hook, if it was requested. Known secrets are removed, but it may contain others. */
  readonly error?: Sensitive<string>
}

export interface TestOutcome extends Verdict {
  readonly method: 'airflow' | 'builtin' | 'reachability' | 'none'
  /** The hook's class or the declared call, if `method` is `airflow`. */
  readonly hook: string | null
  /** Explains why Plenum fell back to a less thorough test, if it did. */
  readonly note: string | null
}

export interface PlacedOutcome extends TestOutcome {
  /** Where the test ran, such as `this machine` or `container worker`. */
  readonly evidence: string
}

export interface ConnectionTest extends PlacedOutcome {
  readonly id: string
  readonly project: string | null
  readonly type: string | null
  /** The connection's `host:port`. Null if the connection has no address, or if its host may contain a secret. */
  readonly address: string | null
  /** The fields whose value in plenum.yaml differs from the tested value in Vault. */
  readonly differs: readonly string[]
}

export function passed(message: string): Verdict {
  return { status: 'ok', step: null, message, hint: null }
}

export function failed(step: TestStep, message: string, hint: string | null = null): Verdict {
  return { status: 'failed', step, message, hint }
}

export function unverified(message: string, hint: string | null = null): Verdict {
  return { status: 'unverified', step: null, message, hint }
}

export function untested(message: string, hint: string | null = null): Verdict {
  return { status: 'untested', step: null, message, hint }
}

export function outcomeOf(method: TestOutcome['method'], verdict: Verdict, note: string | null = null): TestOutcome {
  return { ...verdict, method, hook: null, note }
}

/** Failures that the built-in tests and Airflow's hooks have in common. */
export const FAILURES: Readonly<
  Record<
    'dns' | 'refused' | 'tcpTimeout' | 'silent' | 'closed' | 'tls' | 'noTls' | 'login' | 'origin' | 'database',
    Verdict
  >
> = {
  dns: failed(
    'dns',
    'the host name does not resolve',
    'check the host; the name of a Compose or Kubernetes service resolves only inside its network',
  ),
  refused: failed(
    'tcp',
    'connection refused or host unreachable',
    'check the host and port, and that the server is running',
  ),
  tcpTimeout: failed('tcp', 'timed out', 'check whether a firewall blocks the connection, or increase --timeout'),
  silent: failed(
    'login',
    'the port is open, but the server did not respond in time',
    'check the port, or increase --timeout',
  ),
  closed: failed(
    'login',
    'the server closed the connection or uses a different protocol',
    "check the connection's type and port",
  ),
  tls: failed(
    'tls',
    'the handshake failed or the certificate is not trusted',
    "check the connection's TLS settings and CA file, and that the certificate is valid for this host",
  ),
  noTls: failed(
    'tls',
    'the server does not offer TLS',
    "the connection requires TLS: enable it on the server, or change the connection's TLS mode",
  ),
  login: failed('login', 'the server rejected the credentials'),
  origin: failed(
    'login',
    'the server does not accept this user from this address',
    "check pg_hba.conf (PostgreSQL) or the account's host (MySQL), and whether the server requires TLS",
  ),
  database: failed(
    'login',
    'the database does not exist, or this user does not have access to it',
    'check the database name in the `schema` field',
  ),
}

export const NO_ADDRESS: Readonly<Record<'no-host' | 'no-port', Verdict>> = {
  'no-host': untested('no hook tested the connection, and it has no host to connect to'),
  'no-port': untested('the connection has no valid port, and its type has no default port'),
}

export const PORT_OPEN: Verdict = unverified('the port is open; the credentials were not tested')

export const PASSWORD_NOT_USED: Verdict = unverified(
  'connected, but the server did not ask for the password',
  'pg_hba.conf trusts this client, so a wrong password would pass too',
)

/**
 * Returns the exit status: 1 if any test failed, 3 if none failed but plenum.yaml has unapplied changes, and 0
 * otherwise. An unverified connection counts as failed unless `allowUnverified` is set.
 */
export function exitStatusOf(results: readonly ConnectionTest[], allowUnverified: boolean): 0 | 1 | 3 {
  const isAccepted = ({ status }: Verdict): boolean => status === 'ok' || (allowUnverified && status !== 'failed')
  if (!results.every(isAccepted) || (results.length === 0 && !allowUnverified)) return 1
  return results.some(({ differs }) => differs.length > 0) ? 3 : 0
}
