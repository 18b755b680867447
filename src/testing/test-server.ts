/** Starts and closes a test server. The clock, failures, audit entries and roles are implemented in their own files. */
import { sensitive, type Sensitive } from '../base/sensitive/index.ts'
import { type Core, type LocalServer, startServer } from '../server/index.ts'
import { enableSecretsEngine, staticToken, type TokenProvider, VaultClient } from '../vault/index.ts'
import type { VerifyReport } from '../core/verify/index.ts'
import { type AuditEntry, type AuditFilter, AuditRecord } from './audit-record.ts'
import { createClock, type TestClock } from './clock.ts'
import type { HubFixture, HubFixtureOptions } from './set-up.ts'
import type { TestEnvVars } from './env-vars.ts'
import { TestServerError } from './errors.ts'
import { createFailures, type Failure, type FailureOptions } from './failures.ts'
import type { Patience, TestCredentials } from './roles.ts'

export interface TestServerOptions extends HubFixtureOptions {
  /**
   * The plenum.yaml to apply to the server. Pass a path or URL (of the file or its folder), YAML text, or an object.
   * Values are never taken from this machine's environment variables or files. Default: none.
   */
  readonly hub?: HubFixtureOptions['hub']
  /**
   * Secrets to store in the server. If `hub` declares the same secret, the value given here wins. Airflow's role is
   * created even without `hub`, so that Airflow can read the secrets.
   */
  readonly secrets?: HubFixtureOptions['secrets']
  /**
   * A KV version 2 mount to create in addition to the mount that `hub` declares, or `null` for none. Without `hub`, the
   * default is `secret`.
   */
  readonly mount?: string | null | undefined
  /** Whether to record the audit log for `auditEntries`. Default true. */
  readonly audit?: boolean | undefined
  /** The port to listen on. Default 0, which picks a free port. */
  readonly port?: number | undefined
  /** A folder in which to store the server's data, instead of in memory. */
  readonly folder?: string | undefined
  /** A folder in which file audit devices may write their logs. */
  readonly auditFolder?: string | undefined
  /**
   * Returns the current time in Unix milliseconds. The server's `clock` follows this function until the test moves the
   * clock. Default: the system clock.
   */
  readonly now?: (() => number) | undefined
}

export interface TestServer {
  /** The server's URL, such as `http://127.0.0.1:41234`. */
  readonly address: string
  readonly rootToken: Sensitive<string>
  /** The complete unseal key. The server has one share and a threshold of one. */
  readonly unsealKey: Buffer
  /** A client with the root token. Closing the server also closes this client. */
  readonly client: VaultClient
  readonly core: Core
  readonly clock: TestClock
  /**
   * Returns the credentials of one of the hub's roles, such as `airflow`, `project-trading`, `ci` or
   * `operator`. Repeated calls return the same credentials.
   * @throws {TestServerError} 'testing-role' for an unknown role
   */
  credentials(role: string): Promise<TestCredentials>
  /**
   * Returns a client that logs in as this role, and logs in again when its token expires. Closing the server also
   * closes the client.
   * @throws the same errors as `credentials`
   */
  clientFor(role: string, patience?: Patience): Promise<VaultClient>
  /**
   * Returns the environment variables for a program that runs as this role, with secrets in plaintext. For `airflow`,
   * they configure its VaultBackend. For any other role, they are VAULT_ADDR and a new VAULT_TOKEN. Without a role,
   * VAULT_TOKEN is the root token.
   * @throws the same errors as `credentials`
   */
  env(role?: string): Promise<Record<string, string>>
  /** Returns the variables under `env_vars` that this role gets, by name and in plaintext. */
  envVars(role: string): Promise<TestEnvVars>
  /**
   * Adds or replaces secrets, in the same format as the `secrets` option. `env_vars` sets listed variables by name.
   * @throws {TestServerError} 'testing-secrets', or 'testing-role' if the server was started without `hub` or `secrets`
   */
  put(secrets: Parameters<HubFixture['put']>[0]): Promise<void>
  /**
   * Runs the checks of `plenum verify`: looks up each declared entry the way that Airflow or a project's service would.
   * @throws {TestServerError} 'testing-role' if the server was started without `hub` or `secrets`
   */
  verify(): Promise<VerifyReport>
  /**
   * Returns the audit entries recorded since startup or since the last `clearAuditEntries()`. Only requests that arrive
   * over the network are recorded.
   * @throws {TestServerError} 'testing-audit'
   */
  auditEntries(filter?: AuditFilter): AuditEntry[]
  clearAuditEntries(): void
  /**
   * Makes the next matching requests fail.
   * @throws {TestServerError} 'testing-failure' for invalid options
   */
  failNext(failure: FailureOptions): Failure
  /** Seals the server. It then responds with 503, like a Vault that was restarted. */
  seal(): Promise<void>
  unseal(): Promise<void>
  /**
   * Closes the clients, the listener and the store. Requests in progress are completed. Calling it again does nothing.
   */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * Starts a test server.
 * @throws {TestServerError} 'testing-hub', 'testing-secrets'
 * @throws {HubReferenceError} 'hub-unresolved', with `missing: 'error'`
 * @throws {AirflowFormatError} for a connection that cannot be parsed
 * @throws {ListenError} if `port` is in use
 */
export async function startTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const { folder, auditFolder, now = Date.now, audit = true } = options
  const record = new AuditRecord()
  const failures = createFailures()
  let tidyUp = async (): Promise<void> => undefined
  const clock = createClock(now, () => tidyUp())
  let made: PreparedTestServer | undefined
  const server = await startServer({
    storage: folder === undefined ? { kind: 'memory' } : { kind: 'lmdb', folder },
    port: options.port ?? 0,
    auditFolders: auditFolder === undefined ? [] : [auditFolder],
    auditPlace: { stdout: async (text) => record.take(text) },
    now: clock.now,
    testOnlyFaults: failures.source,
    beforeListen: async (core, local) => {
      tidyUp = () => core.tidyUp()
      made = await prepareTestServer(core, local, options)
      if (audit) await enableMemoryAudit(made.local)
      record.clear()
    },
    report(event) {
      if (event.kind !== 'internal-error') return
      const { error } = event
      process.emitWarning(
        `internal error in the test server: ${error instanceof Error ? error.message : String(error)}`,
      )
    },
  })
  if (made === undefined) throw new Error('the server started listening before it was set up')
  const { core, address } = server
  const { token, unsealKey, equipment } = made
  const clients: VaultClient[] = []
  const open = (tokens: TokenProvider, patience: Patience = {}): VaultClient => {
    const client = new VaultClient({ address, tokens, ...patience })
    clients.push(client)
    return client
  }
  const roles = equipment?.rolesAt({ open, address, now: clock.now })
  const withHub = <T>(there: T | undefined): T => {
    if (there !== undefined) return there
    throw new TestServerError('testing-role', 'this server has no hub or roles: start it with `hub` or `secrets`')
  }
  const shut = async (): Promise<void> => {
    failures.close()
    await Promise.all(clients.map((client) => client.close()))
    await server.close()
  }
  let closing: Promise<void> | undefined
  const close = (): Promise<void> => {
    closing ??= shut()
    return closing
  }
  return {
    address,
    rootToken: token,
    unsealKey,
    client: open(staticToken(token)),
    core,
    clock,
    credentials: async (role) => withHub(roles).credentials(role),
    clientFor: async (role, patience) => withHub(roles).clientFor(role, patience),
    env: async (role) =>
      role === undefined ? { VAULT_ADDR: address, VAULT_TOKEN: token.reveal() } : withHub(roles).env(role),
    envVars: async (role) => withHub(roles).envVars(role),
    put: async (secrets) => withHub(equipment).put(secrets),
    verify: async () => withHub(equipment).verify(withHub(roles)),
    auditEntries(filter = {}) {
      if (audit) return record.entries(filter)
      throw new TestServerError(
        'testing-audit',
        'no audit entries are available: this server was started with `audit: false`',
      )
    },
    clearAuditEntries: () => record.clear(),
    failNext: (failure) => failures.add(failure),
    seal: () => core.seal(),
    unseal: () => core.unsealWithKey(unsealKey),
    close,
    [Symbol.asyncDispose]: close,
  }
}

interface PreparedTestServer {
  readonly token: Sensitive<string>
  readonly unsealKey: Buffer
  /**
   * An in-process client with the root token. Its requests are not affected by `failNext` and do not appear in
   * `auditEntries`.
   */
  readonly local: VaultClient
  readonly equipment: HubFixture | undefined
}

/** Initializes, unseals and seeds the server before it accepts connections. */
async function prepareTestServer(
  core: Core,
  server: LocalServer,
  options: TestServerOptions,
): Promise<PreparedTestServer> {
  const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
  const [unsealKey = Buffer.alloc(0)] = keys
  await core.unsealWithKey(unsealKey)
  const token = sensitive(rootToken)
  const local = new VaultClient({
    address: 'http://the.test.server',
    local: server,
    tokens: staticToken(token),
    maxRetries: 0,
  })
  const { hub, secrets, mount = hub === undefined ? 'secret' : null } = options
  if (hub !== undefined || secrets !== undefined) {
    const { setUpServer } = await import('./set-up.ts')
    return { token, unsealKey, local, equipment: await setUpServer(local, { ...options, mount }) }
  }
  if (mount !== null) await enableSecretsEngine(local, mount, { type: 'kv', options: { version: '2' } })
  return { token, unsealKey, local, equipment: undefined }
}

/**
 * Enables the `memory/` audit device. Its `file_path` is `stdout`, but nothing is printed: `auditPlace` redirects the
 * entries to the test's `AuditRecord`.
 */
async function enableMemoryAudit(client: VaultClient): Promise<void> {
  await client.request('POST', 'sys/audit/memory', { body: { type: 'file', options: { file_path: 'stdout' } } })
}
