/** Starts a test server, and closes it. Its features (clock, failures, audit entries, roles) have their own files. */
import { sensitive, type Sensitive } from '../base/sensitive/index.ts'
import { type Core, type LocalServer, startServer } from '../server/index.ts'
import { enableSecretsEngine, staticToken, type TokenProvider, VaultClient } from '../vault/index.ts'
import type { VerifyReport } from '../core/verify/index.ts'
import { type AuditEntry, type AuditFilter, AuditRecord } from './audit-record.ts'
import { createClock, type TestClock } from './clock.ts'
import type { Equipment, EquipOptions } from './set-up.ts'
import { TestServerError } from './errors.ts'
import { createFailures, type Failure, type FailureOptions } from './failures.ts'
import type { Patience, TestCredentials } from './roles.ts'

export interface TestServerOptions extends EquipOptions {
  /**
   * The hub to set up, as `plenum apply` does: a path or URL of plenum.yaml or its folder, its text, or an object.
   * Nothing else of the machine is read. Default: none.
   */
  readonly hub?: EquipOptions['hub']
  /**
   * Secrets in addition to those of the hub, or in place of them. Without a hub, Airflow's role is created for them.
   */
  readonly secrets?: EquipOptions['secrets']
  /** The KV version 2 mount to create; `null` creates none. Default `secret`; with a hub, only the hub's own mount. */
  readonly mount?: string | null | undefined
  /** Whether `auditEntries` is kept. Default true. */
  readonly audit?: boolean | undefined
  /** Default 0: a free one. */
  readonly port?: number | undefined
  /** Keeps the store here instead of in memory. */
  readonly folder?: string | undefined
  /** A folder in which audit devices may be enabled. */
  readonly auditFolder?: string | undefined
  /** The time that `clock` follows until it is moved, in unix milliseconds. Default: the system clock. */
  readonly now?: (() => number) | undefined
}

export interface TestServer {
  /** `http://127.0.0.1:41234` */
  readonly address: string
  readonly rootToken: Sensitive<string>
  /** The whole key: one share, threshold one. */
  readonly unsealKey: Buffer
  /** A client with the root token. It is closed with the server. */
  readonly client: VaultClient
  readonly core: Core
  readonly clock: TestClock
  /**
   * The credentials of a role of the hub: `airflow`, `project-trading`, `ci`, `sync`, `operator`. Each call returns the
   * same.
   * @throws {TestServerError} 'testing-role' for an unknown role
   */
  credentials(role: string): Promise<TestCredentials>
  /**
   * A client that logs in as this role, and again when its token has expired. Closed with the server.
   * @throws as `credentials`
   */
  clientFor(role: string, patience?: Patience): Promise<VaultClient>
  /**
   * Environment variables for a program that runs as this role, with secrets in clear. For `airflow`: the settings of
   * its VaultBackend. For any other role: VAULT_ADDR, and a new token in VAULT_TOKEN. Without a role: the same with the
   * root token.
   * @throws as `credentials`
   */
  env(role?: string): Promise<Record<string, string>>
  /**
   * Adds or replaces secrets, given as in the option `secrets`.
   * @throws {TestServerError} 'testing-secrets'; 'testing-role' without `hub` and `secrets`
   */
  put(secrets: Parameters<Equipment['put']>[0]): Promise<void>
  /**
   * Does what `plenum verify` does: makes every look-up of the hub as Airflow and the projects make it.
   * @throws {TestServerError} 'testing-role' without `hub` and `secrets`
   */
  verify(): Promise<VerifyReport>
  /**
   * The audit entries of requests over the network, since the server started or the entries were cleared.
   * @throws {TestServerError} 'testing-audit'
   */
  auditEntries(filter?: AuditFilter): AuditEntry[]
  clearAuditEntries(): void
  /**
   * Makes the next matching requests fail.
   * @throws {TestServerError} 'testing-failure' for options that make no sense
   */
  failNext(failure: FailureOptions): Failure
  /** Seals the server: from now on it answers 503, like a Vault that was restarted. */
  seal(): Promise<void>
  unseal(): Promise<void>
  /** Closes clients, listener and store; requests under way are answered. A second time does nothing. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * @throws {TestServerError} 'testing-hub', 'testing-secrets'
 * @throws {HubReferenceError} 'hub-unresolved', with `missing: 'error'`
 * @throws {AirflowFormatError} for a connection that cannot be read
 * @throws {ListenError} when `port` is taken
 */
export async function startTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  const { folder, auditFolder, now = Date.now, audit = true } = options
  const record = new AuditRecord()
  const failures = createFailures()
  let tidyUp = async (): Promise<void> => undefined
  const clock = createClock(now, () => tidyUp())
  let made: Made | undefined
  const server = await startServer({
    storage: folder === undefined ? { kind: 'memory' } : { kind: 'lmdb', folder },
    port: options.port ?? 0,
    auditFolders: auditFolder === undefined ? [] : [auditFolder],
    auditPlace: { stdout: async (text) => record.take(text) },
    now: clock.now,
    testOnlyFaults: failures.source,
    beforeListen: async (core, local) => {
      tidyUp = () => core.tidyUp()
      made = await make(core, local, options)
      if (audit) await keepAudit(made.local)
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
  if (made === undefined) throw new Error('the server listens before it was made')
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
    throw new TestServerError(
      'testing-role',
      'this server has no hub, and so no roles: start it with `hub` or `secrets`',
    )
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
    put: async (secrets) => withHub(equipment).put(secrets),
    verify: async () => withHub(equipment).verify(withHub(roles)),
    auditEntries(filter = {}) {
      if (audit) return record.entries(filter)
      throw new TestServerError('testing-audit', 'this server was started with `audit: false`')
    },
    clearAuditEntries: () => record.clear(),
    failNext: (failure) => failures.add(failure),
    seal: () => core.seal(),
    unseal: () => core.unsealWithKey(unsealKey),
    close,
    [Symbol.asyncDispose]: close,
  }
}

interface Made {
  readonly token: Sensitive<string>
  readonly unsealKey: Buffer
  /**
   * A client with the root token that uses no sockets. `failNext` does not affect its requests, and `auditEntries`
   * leaves them out.
   */
  readonly local: VaultClient
  readonly equipment: Equipment | undefined
}

/** Sets the server up, before anyone can connect. */
async function make(core: Core, server: LocalServer, options: TestServerOptions): Promise<Made> {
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

/** Turns on an audit device that writes to standard output, which `auditPlace` replaces by the test's `AuditRecord`. */
async function keepAudit(client: VaultClient): Promise<void> {
  await client.request('POST', 'sys/audit/memory', { body: { type: 'file', options: { file_path: 'stdout' } } })
}
