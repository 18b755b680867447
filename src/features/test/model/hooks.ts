/** Decides which hooks to call and interprets their results. Pure. */
import { isFalsy } from '../../../airflow/connection.ts'
import { formOf } from '../../../airflow/index.ts'
import { visible } from '../../../base/sensitive/index.ts'
import type { HookResult, HookRules, HookTest, StopCause } from '../../../core/probe/hooks.ts'
import { splitFieldPath } from '../../../hub/index.ts'
import { addressOf } from './address.ts'
import { checkDatabaseHost, postgresPassword } from './database.ts'
import { isDenied, PLAIN_HEADER, planRequest } from './http.ts'
import { FAILURES, failed, PASSWORD_NOT_USED, passed, type TestOutcome, unverified, type Verdict } from './result.ts'
import {
  allowsPlainHttp,
  DECLARE_CALL,
  noSchemeVerdict,
  redactError,
  requireUsed,
  secretsOf,
  urlKeysOf,
  withheldOf,
  withheldVerdict,
} from './secrets.ts'
import { fieldOf, hasSecret, type Subject } from './subject.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * The hook classes whose `test_connection` method is skipped, with the reason for each. Subclasses that inherit the
 * method are skipped too. Although HttpHook is listed, it still tests connections of type `http`, using GET instead of
 * POST.
 */
export const SKIPPED_TESTERS: Readonly<Record<string, string>> = {
  AzureDataFactoryHook: 'passes without connecting',
  CohereHook: 'sends a billed request',
  EmrHook: 'always fails',
  HttpHook: 'sends a POST request',
  PackageIndexHook: 'puts the password on a command line',
  PagerdutyEventsHook: 'sends an event',
  PsrpHook: 'returns no result',
  PydanticAIHook: 'passes without connecting',
}

/**
 * Hooks whose test can pass with wrong credentials. They call an endpoint that most servers offer without
 * authentication.
 */
const HOOKS_NOT_CHECKING_LOGIN: ReadonlySet<string> = new Set(['AirbyteHook', 'KubernetesHook', 'VespaHook'])
/** Hooks that ignore the password if the connection's `login` field is empty. */
const NEEDING_LOGIN: ReadonlySet<string> = new Set(['FTPHook', 'SmtpHook'])

/**
 * Connection types whose hooks connect anonymously if the connection has no secret. Testing any other type without a
 * secret is unsafe, because its hook could use this machine's cloud identity.
 */
const ANONYMOUS_TYPES: ReadonlySet<string> = new Set(['fs', 'ftp', 'kafka', 'mysql', 'postgres', 'smtp', 'trino'])

/**
 * Returns whether to call the connection's hook on this machine. The hook is skipped if the settings already show that
 * the test cannot pass. SQLite's hook is always skipped, because it creates the database file if none exists.
 */
export function isForHook(subject: Subject): boolean {
  const { type, fields, test } = subject
  if (test.call !== undefined) return true
  if (type === 'http') return planRequest(subject).kind === 'request'
  if (type === 'sqlite' || checkDatabaseHost(subject) !== undefined) return false
  return (
    ANONYMOUS_TYPES.has(type) ||
    hasSecret(subject) ||
    [...fields.keys()].some((name) => /key_(?:file|path)$/.test(name))
  )
}

const PLAIN_KEY =
  /^(?:application_name|client_encoding|connect_timeout|cursor|client|dbname|keepalives\w*|options|ssl_mode|sslrootcert|ssl_ca)$/
/**
 * Matches the libpq parameters that are safe to use in a test, because they only select or restrict how libpq connects.
 */
const PLAIN_LIBPQ_KEY =
  /^(?:target_session_attrs|load_balance_hosts|channel_binding|require_auth|gssencmode|fallback_application_name|tcp_user_timeout|ssl(?:compression|negotiation|sni|certmode|crl|crldir)|(?:ssl_)?m(?:in|ax)_protocol_version)$/
const LOCAL_KEY =
  /^(?:auth|auth_type|authenticator|iam|in_cluster|driver.*|kube_config.*|credential_config_file|keyfile_dict|keytab|spark-binary|.+_(?:file|path))$/

/**
 * Returns the keys of `extra` that are unsafe to test with. Such a key could run a program, or authenticate with this
 * machine's files or identity.
 *
 * When an Airflow hook runs the test, unknown keys count as unsafe too, because hooks pass them on to their libraries.
 * Unknown keys are safe with HttpHook, which just sends them as headers.
 */
export function localKeysOf({ type, extra }: Subject, by: 'hook' | 'builtin'): string[] {
  // An object holds any of a library's options, such as the path of a client certificate.
  const known = new Set(formOf(type).extra.flatMap(({ name, kind }) => (kind === 'object' ? [] : name)))
  const isLocal = (key: string, text: string): boolean =>
    by === 'builtin' || type === 'http'
      ? /^(?:ssl_?)?(?:cert|key)$/.test(key) || (key === 'ssl' && /cert|key/.test(text))
      : key !== 'http_path' &&
        !PLAIN_KEY.test(key) &&
        !(type === 'postgres' && PLAIN_LIBPQ_KEY.test(key)) &&
        !(type === 'snowflake' && key === 'authenticator' && /^"snowflake(?:_jwt)?"$/i.test(text)) &&
        (!known.has(key) || LOCAL_KEY.test(key))
  return Object.entries(extra.reveal())
    .filter(([key, value]) => !isFalsy(value) && typeof value !== 'number' && isLocal(key, JSON.stringify(value)))
    .map(([key]) => key)
    .sort()
}

/** Types whose hooks can log in in several ways, and whose logins the probe can always see. */
const WATCHED_TYPES: ReadonlySet<string> = new Set(['aws', 'sftp', 'snowflake', 'ssh'])

/** Returns the secrets that a provider's passed test has used, although a compiled driver may hide that from the probe. */
function impliedSecrets(subject: Subject): string[] {
  const { type, fields, test } = subject
  if (test.call !== undefined || WATCHED_TYPES.has(type)) return []
  if (type === 'postgres')
    return [postgresPassword(subject), ...(fields.has('extra.sslkey') ? ['extra.sslpassword'] : [])]
  const secrets = secretsOf(subject)
  // HttpHook's request is judged by `verdictOfHttpStatus`.
  if (type === 'http') return secrets
  const { isKnown, hidden, extra } = formOf(type)
  const isRead = ([field, key = '']: readonly string[]): boolean =>
    field === 'password'
      ? !hidden.some(({ name }) => name === field)
      : !isKnown || extra.some(({ name }) => key.endsWith(name))
  // The probe sees HTTP requests itself. Any other host, such as a JDBC URL, goes to the driver.
  const isSeen = (name: string): boolean => urlKeysOf(subject).has(name) && /^https?:/i.test(fieldOf(subject, name))
  const read = secrets.filter((name) => !isSeen(name) && (name === 'host' || isRead(splitFieldPath(name))))
  return read.length === 1 ? read : []
}

export function verdictOfPassedHook(
  subject: Subject,
  { tester, usedPassword, used, isPublic }: Extract<HookResult, { kind: 'passed' }>,
): Verdict {
  const hasPassword = fieldOf(subject, 'password') !== ''
  if (usedPassword === false && hasPassword) return PASSWORD_NOT_USED
  if (HOOKS_NOT_CHECKING_LOGIN.has(tester))
    return unverified("the hook's test passed, but it does not check the credentials")
  if (NEEDING_LOGIN.has(tester) && hasPassword && fieldOf(subject, 'login') === '')
    return unverified("connected, but the hook ignores the password because the connection's `login` field is empty")
  if (tester === 'GoogleBaseHook' && subject.extra.reveal()['is_anonymous'])
    return unverified('the hook reports success for an anonymous connection without actually connecting')
  if (isPublic)
    return unverified(
      'the test passed, but the server did not reject the same request without credentials',
      'set test.call in plenum.yaml to a method that requires a login',
    )
  const own = subject.test.call === undefined ? "the hook's test passed" : 'the declared test passed'
  const message = tester === 'S3' ? 'listed the buckets at endpoint_url' : own
  return requireUsed(subject, passed(message), [...used, ...impliedSecrets(subject)])
}

/**
 * Combines the results of the built-in HTTP test and the hook's test. Both must pass, because neither is sufficient
 * alone. The hook's test passes even on a page that needs no login, and the built-in test does not exercise the hook.
 */
export function combineHttpOutcomes(builtin: TestOutcome, hook: TestOutcome, answer: HookResult): TestOutcome {
  if (builtin.status === 'ok') return hook.status === 'ok' ? { ...hook, message: builtin.message } : hook
  // The hook's test fails on HTTP statuses such as 404, but such a status does not mean that the connection is wrong.
  const isStatus = answer.kind === 'failed' && String(answer.status).startsWith('4')
  return builtin.status === 'unverified' && hook.status === 'failed' && !isStatus ? hook : builtin
}

/** Changes an `ok` result to `unverified` if the credentials work but `get_hook()` would fail in a task. */
export function checkHookUsable(
  { type, storedType, test }: Subject,
  outcome: TestOutcome,
  answer: HookResult | undefined,
): TestOutcome {
  if (outcome.status !== 'ok' || test.call !== undefined) return outcome
  const unusable = (why: string, hint: string) => ({
    ...outcome,
    ...unverified(`the credentials work, but ${why}`, hint),
  })
  if (answer?.kind === 'no-provider')
    return unusable(
      'get_hook() fails in this Python environment',
      `install apache-airflow-providers-${type} with its dependencies`,
    )
  if (answer?.kind === 'failed' && failureOf(answer) === 'no-driver')
    return unusable('the hook fails in this Python environment', `install the driver that ${answer.hook} needs`)
  if (type === storedType) return outcome
  return unusable(
    `get_hook() and SQLExecuteQueryOperator fail: Airflow has no hook for the type ${storedType}`,
    `set conn_type to ${type}; until then, the connection works only in code that calls PostgresHook directly`,
  )
}

/**
 * Patterns that classify a hook's error message. The first match wins. Login errors often mention TLS, so they come
 * before TLS errors.
 */
const MESSAGES: readonly (readonly [RegExp, Verdict | 'no-driver'])[] = [
  [
    /invalid (?:dsn|connection option|sslmode|integer value)/i,
    failed('settings', "the driver rejected one of the connection's settings", 'check the port and the keys in extra'),
  ],
  [
    /could not translate host|name or service not known|name resolution|nodename nor servname|failed to resolve|unknown (?:mysql )?server host/i,
    FAILURES.dns,
  ],
  [
    /not found in known_hosts/i,
    failed(
      'login',
      "the hook rejected the server's host key because it is not in ~/.ssh/known_hosts",
      "set extra.host_key to the server's public key, or add the key to known_hosts on this machine and on every worker",
    ),
  ],
  [
    /host key for server .* does not match/i,
    failed(
      'login',
      "the server's host key differs from extra.host_key or ~/.ssh/known_hosts",
      "before you replace your copy of the host key, ask the server's administrator whether the key has changed",
    ),
  ],
  [
    /password authentication failed|no password supplied|JWT token is invalid|\b390144\b|InvalidAccessKeyId/i,
    FAILURES.login,
  ],
  [/pg_hba\.conf|is not allowed to connect/i, FAILURES.origin],
  [
    /database "[^"]*" does not exist|unknown database|permission denied for database|denied for user .* to database/i,
    FAILURES.database,
  ],
  [
    /access denied|auth\w* (?:has )?(?:failed|error|credentials invalid)|login (?:failed|incorrect)|unauthori[sz]ed|incorrect username|invalid[ _](?:auth|token|credentials|username)|bad credentials|InvalidClientTokenId|SignatureDoesNotMatch|role "[^"]*" does not exist|^\(?(?:401|403|530|535)\b/i,
    FAILURES.login,
  ],
  [/connection refused|no route to host|network is unreachable|unable to connect to port/i, FAILURES.refused],
  [/server does(?: not|n't) support (?:SSL|it)\b/i, FAILURES.noTls],
  [/read timed out/i, failed('request', 'no response within extra.timeout', 'increase extra.timeout')],
  [/certificate|\[SSL|SSL(?: |\/TLS )?(?:connection )?error|TLS\/SSL error|STARTTLS/i, FAILURES.tls],
  [/^No module named|do not have `[\w-]+` (?:package )?installed|pip install /i, 'no-driver'],
]

/** Returns undefined if the hook's message was not recognised. */
export function failureOf({ pattern }: { readonly pattern?: number | undefined }): Verdict | 'no-driver' | undefined {
  return pattern === undefined ? undefined : MESSAGES[pattern]?.[1]
}

export function portFailure({ port }: HookResult): Verdict | undefined {
  return port && { open: undefined, dns: FAILURES.dns, refused: FAILURES.refused, timeout: FAILURES.tcpTimeout }[port]
}

/** Converts a hook's result to a test outcome, or to the reason why the hook could not test the connection. */
export function interpretHookResult(subject: Subject, answer: HookResult): TestOutcome | string {
  const error = answer.error === undefined ? {} : { error: redactError(subject, answer.error) }
  const by = (verdict: Verdict, hook: string): TestOutcome => ({
    ...verdict,
    ...error,
    method: 'airflow',
    hook,
    note: null,
  })
  const { call } = subject.test
  const { status = 0 } = answer
  // The project's code may return an error response instead of raising it.
  if (call !== undefined && status >= 400) return by(rejectedRequest(status), call)
  switch (answer.kind) {
    case 'not-called':
      return 'the hook was not called'
    case 'no-provider':
      return `no installed provider has a usable hook for ${visible(subject.type)}`
    case 'no-method':
      return `${answer.hook} has no test_connection method`
    case 'skipped':
      return `skipped ${answer.hook}.test_connection because it ${SKIPPED_TESTERS[answer.hook]}`
    case 'other-connection':
      return call === undefined
        ? `${answer.hook}.test_connection depends on another connection`
        : `${call} must read this connection and no other`
    case 'stopped':
      return by(stoppedVerdict(subject, answer.cause), answer.hook)
    case 'passed':
      return by(verdictOfPassedHook(subject, answer), answer.hook)
    case 'timeout':
      return by(portFailure(answer) ?? (answer.port === 'open' ? FAILURES.silent : HOOK_TIMEOUT), answer.hook)
    case 'failed': {
      const known = failureOf(answer)
      if (known === 'no-driver' && call !== undefined) return by(stoppedVerdict(subject, 'no-code'), call)
      if (known === 'no-driver') return `the driver for ${answer.hook} is not installed`
      return by(known ?? portFailure(answer) ?? unknownFailure(), answer.hook)
    }
  }
}

const HOOK_TIMEOUT = failed('hook', 'timed out', 'increase --timeout to wait longer')

export const showError = (): string => `to see the error, run ${plenum('test')} with --show-error`

const unknownFailure = (): Verdict => failed('hook', "the hook's test failed", showError())

function rejectedRequest(status: number): Verdict {
  return isDenied(status)
    ? failed('login', `the server rejected the credentials (HTTP ${status})`)
    : failed('request', `the server responded with HTTP ${status}`, showError())
}

function stoppedVerdict(subject: Subject, cause: StopCause): Verdict {
  switch (cause) {
    case 'signing':
      return withheldVerdict(
        withheldOf(subject),
        "stopped the hook's request",
        'tasks that use this hook do send it (HttpHook sends all of extra as headers)',
      )
    case 'plain':
      return noSchemeVerdict(subject)
    case 'redirect':
      return unverified(
        'stopped the hook from following a redirect to another server with a secret',
        'set the host to the final address',
      )
    case 'no-code':
      return failed(
        'settings',
        'cannot import test.call, or it is not a method or function',
        'the module must be in the DAGs folder, in the plugins folder or installed; --show-error shows the cause',
      )
    case 'no-buckets':
      return unverified('the server at endpoint_url does not list buckets for this user', DECLARE_CALL)
  }
}

/** Returns what the probe needs for one test. */
export function hookTestOf(subject: Subject): HookTest {
  const address = addressOf(subject)
  const { call, path = '' } = subject.test
  const spans = [...urlKeysOf(subject)].map(([name, keys]) => [
    name,
    keys.map((key) => [fieldOf(subject, name).indexOf(key), key.length]),
  ])
  return {
    id: subject.id,
    address: typeof address === 'string' ? null : address,
    callsHook: true,
    ...(call !== undefined && { call }),
    path,
    secrets: Object.fromEntries(secretsOf(subject).map((name) => [name, splitFieldPath(name)])),
    urlKeys: Object.fromEntries(spans),
    withheld: withheldOf(subject),
    allowsPlain: allowsPlainHttp(subject),
  }
}

export const HOOK_RULES: HookRules = {
  skipped: Object.keys(SKIPPED_TESTERS),
  patterns: MESSAGES.map(([pattern]) => pattern),
  plainHeader: PLAIN_HEADER,
}
