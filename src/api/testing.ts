/**
 * Starts a real Vault-compatible server for a test, in-process and within milliseconds. Published as `plenum/testing`.
 *
 * ```ts
 * await using server = await startTestServer({ hub: 'plenum.yaml' })
 * const airflow = await server.clientFor('airflow')
 * await server.clock.advance('1h')
 * ```
 *
 * The server stores its data in memory, starts unsealed, and listens on a free port of 127.0.0.1. The hub is set up as
 * `plenum apply` would do it, with placeholders for values that the test does not provide. The test can move the clock,
 * cause outages and read the audit log. Servers share no state, so any number can run at once.
 *
 * For tests only: any code in the process can get the root token. A server that is not closed keeps the process alive.
 */
export type { AuditEntry, AuditFilter, AuditedCaller } from '../testing/audit-record.ts'
export type { TestClock } from '../testing/clock.ts'
export { TestServerError, type TestServerErrorCode } from '../testing/errors.ts'
export type { Failure, FailureKind, FailureOptions, FailureScope } from '../testing/failures.ts'
export type { Clear, HubSource, HubValues } from '../testing/hub-source.ts'
export type { Patience, TestCredentials } from '../testing/roles.ts'
export type { TestSecrets, Written } from '../testing/secrets.ts'
export { startTestServer, type TestServer, type TestServerOptions } from '../testing/test-server.ts'
export { Sensitive, sensitive } from '../base/sensitive/index.ts'
