/** Decides which hooks are worth calling and what their answers mean. Pure. */
import { isFalsy } from '../../../airflow/connection.ts'
import { formOf } from '../../../airflow/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { hostFault } from './database.ts'
import { planRequest } from './http.ts'
import { FAILURES, failed, PASSWORD_NOT_USED, passed, type TestOutcome, unverified, type Verdict } from './result.ts'
import { fieldOf, hasSecret, type Subject } from './subject.ts'

export type HookAnswer =
  /** `tester` is the class that defines `test_connection`. `usedPassword` is known only for PostgreSQL. */
  | { readonly kind: 'passed'; readonly hook: string; readonly tester: string; readonly usedPassword?: boolean }
  /** The message may quote a secret. */
  | { readonly kind: 'failed'; readonly hook: string; readonly message: Sensitive<string> }
  | { readonly kind: 'timeout' | 'no-method' | 'skipped' | 'other-connection'; readonly hook: string }
  | { readonly kind: 'no-provider' | 'not-found' }

/**
 * Classes whose `test_connection` is never called, and why. Their subclasses are skipped too, unless they override it.
 * The exception is HttpHook for the type `http`, which is called with GET.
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

/** These request an endpoint that is public on most servers. */
const WITHOUT_LOGIN: ReadonlySet<string> = new Set(['AirbyteHook', 'KubernetesHook', 'VespaHook'])
/** These ignore a password that has no login. */
const NEEDING_LOGIN: ReadonlySet<string> = new Set(['FTPHook', 'SmtpHook'])

/** Without a secret, these hooks connect anonymously. Others would fall back on this machine's cloud identity. */
const ANONYMOUS_TYPES: ReadonlySet<string> = new Set(['fs', 'ftp', 'kafka', 'mysql', 'postgres', 'smtp', 'trino'])

/** False for settings that cannot give `ok` anyway, and for SQLite, whose hook creates the file that it should find. */
export function isForHook(subject: Subject): boolean {
  const { type, fields } = subject
  if (type === 'http') return planRequest(subject).kind === 'request'
  if (type === 'sqlite' || hostFault(subject) !== undefined) return false
  return (
    ANONYMOUS_TYPES.has(type) ||
    hasSecret(subject) ||
    [...fields.keys()].some((name) => /key_(?:file|path)$/.test(name))
  )
}

const PLAIN_KEY =
  /^(?:application_name|client_encoding|connect_timeout|cursor|client|dbname|keepalives\w*|options|ssl_mode|sslrootcert|ssl_ca)$/
/** Parameters of libpq that only choose or restrict how it connects. */
const PLAIN_LIBPQ_KEY =
  /^(?:target_session_attrs|load_balance_hosts|channel_binding|require_auth|gssencmode|fallback_application_name|tcp_user_timeout|ssl(?:compression|negotiation|sni|certmode|crl|crldir)|(?:ssl_)?m(?:in|ax)_protocol_version)$/
const LOCAL_KEY =
  /^(?:auth|auth_type|iam|in_cluster|driver.*|kube_config.*|credential_config_file|keyfile_dict|keytab|spark-binary|.+_(?:file|path))$/

/**
 * The keys of `extra` by which a test could run a program or present a file or the identity of this machine. Hooks pass
 * `extra` on to their libraries, so for a hook every unknown key counts. HttpHook sends unknown keys as headers.
 */
export function localKeysOf({ type, extra }: Subject, by: 'hook' | 'builtin'): string[] {
  const known = new Set(formOf(type).extra.map(({ name }) => name))
  const isLocal = (key: string, text: string): boolean =>
    by === 'builtin' || type === 'http'
      ? /^(?:ssl_?)?(?:cert|key)$/.test(key) || (key === 'ssl' && /cert|key/.test(text))
      : key !== 'http_path' &&
        !PLAIN_KEY.test(key) &&
        !(type === 'postgres' && PLAIN_LIBPQ_KEY.test(key)) &&
        (!known.has(key) || LOCAL_KEY.test(key))
  return Object.entries(extra.reveal())
    .filter(([key, value]) => !isFalsy(value) && typeof value !== 'number' && isLocal(key, JSON.stringify(value)))
    .map(([key]) => key)
    .sort()
}

export function judgePassed(
  subject: Subject,
  { tester, usedPassword }: Extract<HookAnswer, { kind: 'passed' }>,
): Verdict {
  const hasPassword = fieldOf(subject, 'password') !== ''
  if (usedPassword === false && hasPassword) return PASSWORD_NOT_USED
  if (WITHOUT_LOGIN.has(tester)) return unverified("the hook's test passed, but it does not check the login")
  if (NEEDING_LOGIN.has(tester) && hasPassword && fieldOf(subject, 'login') === '')
    return unverified('connected, but the hook ignores the password because the connection has no login')
  if (tester === 'GoogleBaseHook' && subject.extra.reveal()['is_anonymous'])
    return unverified('the hook passes an anonymous connection without connecting')
  return passed("the hook's test passed")
}

/** HTTP is `ok` only if both tests pass: the hook's passes on a public page, and the built-in one is not the hook. */
export function judgeHttp(builtin: TestOutcome, hook: TestOutcome, answer: HookAnswer): TestOutcome {
  if (builtin.status === 'ok') return hook.status === 'ok' ? { ...hook, message: builtin.message } : hook
  // The hook fails on a status such as 404, which says nothing about the connection.
  const isStatus = answer.kind === 'failed' && /^4\d\d:/.test(answer.message.reveal())
  return builtin.status === 'unverified' && hook.status === 'failed' && !isStatus ? hook : builtin
}

/** A login that works is not `ok` if a task that asks the connection for its hook would fail. */
export function judgeUsable(
  { type, storedType }: Subject,
  outcome: TestOutcome,
  asked: HookAnswer | 'no-consent' | undefined,
): TestOutcome {
  if (outcome.status !== 'ok') return outcome
  const answer = asked === 'no-consent' ? undefined : asked
  const unusable = (why: string, hint: string) => ({ ...outcome, ...unverified(`the login works, but ${why}`, hint) })
  if (answer?.kind === 'no-provider')
    return unusable('get_hook() fails in this Python', `install apache-airflow-providers-${type} with its dependencies`)
  if (answer?.kind === 'failed' && classifyMessage(answer.message) === 'no-driver')
    return unusable('the hook fails in this Python', `install the driver that ${answer.hook} needs`)
  if (type === storedType) return outcome
  return unusable(
    `get_hook() and SQLExecuteQueryOperator fail: Airflow has no hook for the type ${storedType}`,
    `set conn_type to ${type}; until then, only code that calls PostgresHook itself can use it`,
  )
}

/** The first match counts. Messages about a login often mention TLS, so the login comes first. */
const MESSAGES: readonly (readonly [RegExp, Verdict])[] = [
  [
    /invalid (?:dsn|connection option|sslmode|integer value)/i,
    failed('settings', 'the driver rejects a setting of the connection', 'check the port and the keys of extra'),
  ],
  [
    /could not translate host|name or service not known|name resolution|nodename nor servname|failed to resolve|unknown (?:mysql )?server host/i,
    FAILURES.dns,
  ],
  [
    /not found in known_hosts/i,
    failed(
      'login',
      "the server's host key is not in ~/.ssh/known_hosts, so the hook refuses it",
      'set extra.host_key to its public key, or add it to known_hosts here and on every worker',
    ),
  ],
  [
    /host key for server .* does not match/i,
    failed(
      'login',
      "the server's host key differs from extra.host_key or ~/.ssh/known_hosts",
      "ask the server's administrator whether the key has changed before you replace it",
    ),
  ],
  [/password authentication failed|no password supplied/i, FAILURES.login],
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
  [/read timed out/i, failed('request', 'no response within extra.timeout', 'raise extra.timeout')],
  [/certificate|\[SSL|SSL(?: |\/TLS )?(?:connection )?error|TLS\/SSL error|STARTTLS/i, FAILURES.tls],
]

const MISSING_DRIVER = /^No module named|do not have `[\w-]+` (?:package )?installed|pip install /i

/** Undefined if the message is not recognised. */
export function classifyMessage(message: Sensitive<string>): Verdict | 'no-driver' | undefined {
  const text = message.reveal()
  return MESSAGES.find(([pattern]) => pattern.test(text))?.[1] ?? (MISSING_DRIVER.test(text) ? 'no-driver' : undefined)
}
