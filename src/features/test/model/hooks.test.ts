import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { addressOf, shownAddress } from './address.ts'
import { failureOf, HOOK_RULES, isForHook, verdictOfPassedHook, checkHookUsable, localKeysOf } from './hooks.ts'
import { planRequest, verdictOfHttpStatus } from './http.ts'
import { outcomeOf, passed } from './result.ts'
import { allowsPlainHttp, redactError, secretsOf } from './secrets.ts'
import { subjectOf } from './subject.ts'
import { callRefusal } from './workloads.ts'

const subject = (connType: string, { password, extra, ...rest }: Record<string, unknown> = {}) =>
  subjectOf({
    connId: 'one',
    connType,
    ...rest,
    password: password && sensitive(password),
    extra: extra && sensitive(extra),
  })

const matched = (message: string) => ({ pattern: HOOK_RULES.patterns.findIndex((one) => one.test(message)) })

it.each([
  ['postgres', undefined, 'ok'],
  ['postgres', { kind: 'no-method', hook: 'PostgresHook' }, 'ok'],
  ['postgresql+psycopg2', undefined, 'unverified'],
  ['postgres', { kind: 'no-provider' }, 'unverified'],
  ['mysql', { kind: 'failed', hook: 'MySqlHook', ...matched("No module named 'MySQLdb'") }, 'unverified'],
])('reports a working login as ok only if a task can get its hook: %s, %o', (type, answer, status) => {
  expect(checkHookUsable(subject(type), outcomeOf('builtin', passed('logged in')), answer).status).toBe(status)
})

it.each([
  ['connection to server at "ssl.test" failed: FATAL:  password authentication failed for user "a"', 'login'],
  ['FATAL:  no pg_hba.conf entry for host "10.0.0.1", user "a", database "b", SSL encryption', 'login'],
  [`(1045, "Access denied for user 'a'@'h' (using password: YES)")`, 'login'],
  ['530 Login incorrect.', 'login'],
  ['Authentication failed.', 'login'],
  ["Server '[certificate.test]:2222' not found in known_hosts", 'login'],
  ["Host key for server 'files.test' does not match: got 'AAAA', expected 'BBBB'", 'login'],
  ['could not translate host name "certificate.invalid" to address', 'dns'],
  ['[Errno 111] Connection refused', 'tcp'],
  ['[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed', 'tls'],
  ["No module named 'MySQLdb'", 'no-driver'],
  ['something else', undefined],
])('classifies %s', (message, step) => {
  const found = failureOf(matched(message))
  expect(typeof found === 'object' ? found.step : found).toBe(step)
})

it.each([
  ['aws', { extra: { region_name: 'north' } }, false],
  ['google_cloud_platform', { extra: { is_anonymous: true } }, false],
  ['aws', { login: 'id', password: 'key' }, true],
  ['wasb', { host: 'https://blobs.invalid' }, false],
  ['ssh', { host: 'server.invalid', extra: { key_file: '/key' } }, true],
  ['http', { host: 'api.invalid' }, true],
  ['http', { host: 'api.invalid', extra: { proxy: 'proxy.invalid' } }, false],
  ['sqlite', { host: 'data.db' }, false],
  ['fs', { extra: { path: '/data' } }, true],
])('calls the hook of %s with %j: %s', (type, fields, expected) => {
  expect(isForHook(subject(type, fields))).toBe(expected)
})

it.each([
  ['KubernetesHook', {}],
  ['SmtpHook', { password: 'unused' }],
  ['GoogleBaseHook', { extra: { is_anonymous: true } }],
])('does not treat a passed test of %s with %j as a verified login', (tester, fields) => {
  expect(verdictOfPassedHook(subject('any', fields), { kind: 'passed', hook: tester, tester }).status).toBe(
    'unverified',
  )
})

it.each([
  ['postgres', { sslmode: 'require', sslrootcert: '/ca.pem', connect_timeout: 5, passfile: '/f' }, ['passfile']],
  ['ssh', { key_file: '/k', host_proxy_cmd: 'x', private_key: 'k' }, ['host_proxy_cmd', 'key_file']],
  ['kubernetes', { namespace: 'n', kube_config: '{}' }, ['kube_config']],
  ['databricks', { http_path: '/sql', use_azure_managed_identity: true }, ['use_azure_managed_identity']],
  ['vault', { auth_type: 'kubernetes', use_tls: true }, ['auth_type']],
  ['postgres', { target_session_attrs: 'standby', channel_binding: 'require', service: 's' }, ['service']],
  ['http', { 'X-Api-Key': 'key', cert: '/cert.pem' }, ['cert']],
  ['odbc', { driver: '/lib.so' }, ['driver']],
  ['aws', { config_kwargs: { client_cert: '/cert.pem' } }, ['config_kwargs']],
  ['snowflake', { authenticator: 'WORKLOAD_IDENTITY' }, ['authenticator']],
  ['snowflake', { authenticator: 'SNOWFLAKE_JWT' }, []],
])('requires confirmation before the hook of %s receives %j', (type, extra, keys) => {
  expect(localKeysOf(subject(type, { extra }), 'hook')).toEqual(keys)
})

it.each([
  ['redis', { host: 'cache' }, 'cache:6379'],
  ['redis', { host: '::1', port: 7000 }, '[::1]:7000'],
  ['elasticsearch', { host: 'https://search/logs' }, 'search:443'],
  ['http', { host: 'http://api/basic', port: 8080 }, 'api:80'],
  ['jdbc', { host: 'jdbc:postgresql://db/sales' }, 'db:5432'],
  ['kafka', { extra: { 'bootstrap.servers': 'one:9093,two:9093' } }, 'one:9093'],
])('finds the address of %s with %j', (type, fields, address) => {
  expect(shownAddress(subject(type, fields))).toBe(address)
})

it('shows no address that could be part of a password', () => {
  const spilled = subject('mongo', { host: 'mongodb://user:1234/5@db' })
  expect([addressOf(spilled), shownAddress(spilled)]).toEqual([expect.anything(), null])
})

it.each([
  ['mssql', { password: 'one' }, 'ok'],
  ['mssql', { password: 'one', extra: { api_token: 'two' } }, 'unverified'],
  ['postgres', { password: 'one', extra: { password: 'two' } }, 'unverified'],
  [
    'google_cloud_platform',
    { extra: { keyfile_dict: { private_key: 'k', private_key_id: 'i', client_email: 'e' } } },
    'ok',
  ],
  ['google_cloud_platform', { password: 'one' }, 'unverified'],
  ['aws', { password: 'one' }, 'unverified'],
])('judges a passed test of %s with %j, whose login was not seen, as %s', (type, fields, status) => {
  expect(verdictOfPassedHook(subject(type, fields), { kind: 'passed', tester: 'Hook', used: [] }).status).toBe(status)
})

it('does not require a server to accept settings that only sound secret', () => {
  const extra = { token_endpoint: 'u', private_key_file: '/k', proxy_host: 'p', use_token: true, secret_id: 's' }
  expect(secretsOf(subject('generic', { extra }))).toEqual(['extra.secret_id'])
})

it('leaves signing secrets out of the built-in request', () => {
  const extra = {
    api_secret: 'one',
    secretKey: 'two',
    venue_secret: 'five',
    hmac: { key: 'three' },
    'X-Api-Key': 'four',
  }
  const { credentials } = planRequest(subject('http', { host: 'https://api.invalid', extra }))
  expect(credentials.reveal()).toEqual({ 'x-api-key': 'four' })
})

it.each([
  ['http', { host: 'api', port: 443 }, false],
  ['http', { host: 'api', extra: { base_url: 'http://other' } }, false],
  ['http', { host: 'https://api', schema: 'http' }, false],
  ['jenkins', { host: 'api' }, false],
  ['jenkins', { host: 'api', extra: { scheme: 'http' } }, true],
  ['vault', { host: 'api', extra: { use_tls: false } }, true],
])('allows plain HTTP for %s with %j: %s', (type, fields, expected) => {
  expect(allowsPlainHttp(subject(type, fields))).toBe(expected)
})

it('removes short passwords, sent headers and the secrets of a URL from an error', () => {
  const one = subject('http', { host: 'https://u:in-the-url@api/hook/0123456789abcdefgh', password: 'ab' })
  const text = redactError(one, 'about ab\nin-the-url /hook/0123456789abcdefgh dTphYg==', ['Basic dTphYg=='])
  expect(text.reveal()).toBe('about [sensitive] [sensitive] /hook/[sensitive] [sensitive]')
})

it.each([
  ['apart', { project: 'etl' }, true],
  ['apart', { project: 'sales' }, false],
  ['apart', {}, false],
  ['apart', { project: 'etl', runsAsUser: true }, false],
  ['moving', { project: 'sales' }, false],
  [undefined, {}, true],
])("with teams %s, runs the call of etl's file in %j: %s", (teams, place, expected) => {
  const hub = { teams, projects: [{ name: 'etl', file: 'etl.yaml' }] }
  expect(callRefusal(hub, { project: 'etl', test: { call: 'a:b' } }, place) === undefined).toBe(expected)
})

it.each([
  ['vmPq7Lk2XbN9sR4tYw8ZcD3fGh6J', {}, 'unsafe'],
  ['PKQWMNBV7XCZLKJHGFDS', {}, 'unsafe'],
  ['PKQWMNBV7XCZLKJHGFDS', { path: '/me' }, 'request'],
  ['PKQWMNBV7XCZLKJHGFDS', { send: ['password'] }, 'request'],
  ['airflow_reporting_user2', {}, 'request'],
])('sends a password beside an API key only if asked: %s, %j', (login, test, kind) => {
  const one = { ...subject('http', { host: 'https://localhost', login, password: 'signs' }), test }
  expect([planRequest(one).kind, isForHook(one)]).toEqual([kind, kind === 'request'])
})

const TOKEN = 'q7Zp2Lx9Vb4Nc8Rt1Yw6Km3D'
const UUID = '3f2c9a1e-7b4d-4e8a-9c55-0d1e2f3a4b5c'
const HEADER = { 'X-Api-Key': 'valid' }

/** The result on a server that responds with 200, and with 401 to a request without credential headers. */
function statusOf(fields: Record<string, unknown>, path?: string): string {
  const plan = planRequest({ ...subject('http', { host: 'https://api.test', ...fields }), test: { path } })
  return plan.kind === 'request' ? verdictOfHttpStatus(plan, 200, 401).status : plan.kind
}

it.each<[string, Record<string, unknown>]>([
  ['short', { host: 'https://api.test/quotes?apikey=short' }],
  ['short', { host: 'api.test/?page=1&access_key=short', schema: 'https' }],
  ['a/b+c', { host: 'https://api.test/?api-key=a%2Fb%2Bc', extra: HEADER }],
  [TOKEN, { host: `https://api.test/?code=${TOKEN}` }],
  [TOKEN, { host: `https://api.test/hooks/${TOKEN}` }],
  [TOKEN, { host: `https://api.test/hooks/${TOKEN}`, extra: { 'X-Team': 'a' } }],
  [UUID, { host: `https://api.test/ping/${UUID}` }],
  ['/services/T/B/x', { host: 'https://hooks.slack.com/services/T/B/x', extra: HEADER }],
  ['short', { host: 'https://old:short@api.test', login: 'etl', password: 'valid' }],
  ['short', { host: 'https://etl:valid@api.test/?token=short' }],
  ['short', { extra: { ...HEADER, feed_url: 'https://other.test/?token=short' } }],
  ['short', { extra: { ...HEADER, store: 'redis://:short@cache' } }],
  [TOKEN, { extra: { ...HEADER, webhook_url: `https://other.test/${TOKEN}` } }],
])('neither passes nor prints the key %s in %j', (key, fields) => {
  expect(statusOf(fields)).toBe('unverified')
  const one = subject('http', fields)
  expect(redactError(one, `unknown ${key}`).reveal()).not.toContain(key)
  const answer = {
    kind: 'passed',
    hook: 'a:b',
    tester: 'a:b',
    used: ['password', 'extra.X-Api-Key'],
    isPublic: false,
  } as const
  expect(verdictOfPassedHook({ ...one, test: { call: 'a:b' } }, answer).status).toBe('unverified')
})

it.each([
  { host: 'https://api.test/v1/quotes?format=json&sort_key=name&api-version=2024-01-01' },
  { host: 'https://etl:valid@api.test' },
  { host: 'https://:valid@api.test' },
  { host: `https://api.test/accounts/${UUID}`, extra: HEADER },
  { extra: { ...HEADER, token_url: 'https://login.test/oauth/token' } },
])('passes %j, which has no untested key', (fields) => {
  expect([statusOf(fields), statusOf(fields, '/?apikey=short')]).toEqual(['ok', 'unverified'])
})
