/**
 * The embedded Vault-compatible server: a single process that serves the Vault HTTP API from one encrypted store.
 *
 * Only `core/` depends on all the other folders. `http/` only translates requests and responses, and each engine and
 * auth method sees only its own storage. The README.md in this folder describes each part.
 *
 * By default the server binds to loopback and serves plain HTTP. It has no replication or clustering. For those
 * features, use Plenum with a real Vault cluster.
 */
import {
  type AuditEnvironment,
  createCore,
  type Core,
  type LoggersPort,
  type Report,
  systemLeaseTtl,
} from './core/index.ts'
import {
  createDirectHandler,
  type DirectAnswer,
  type DirectRequest,
  type FaultSource,
  type HttpLayer,
  type Listener,
  listen,
  MAX_BODY_BYTES,
  type TlsRenewal,
} from './http/index.ts'
import type { JsonObject } from '../base/json/index.ts'
import { LOCKOUT_SCOPES, userLockoutOfType, type UserLockoutSettings } from './logical/user-lockout.ts'
import { createMemoryStorage, openLmdbStorage, type PhysicalStorage, type StoredEntry } from './storage/index.ts'

export interface ServerOptions {
  /**
   * The storage backend. The `memory` backend loses all data when the process exits. Its `content` option is the
   * initial data, in the form that `readStored` returns.
   */
  readonly storage:
    | { readonly kind: 'memory'; readonly content?: readonly StoredEntry[] | undefined }
    | { readonly kind: 'lmdb'; readonly folder: string }
  /** A port for plain HTTP on 127.0.0.1. Use 0 to pick a free port. If omitted, only `listeners` are opened. */
  readonly port?: number | undefined
  readonly listeners?: readonly Listener[] | undefined
  /** Absolute paths of the folders in which audit files are allowed. Default: none. */
  readonly auditFolders?: readonly string[] | undefined
  /** Whether users are temporarily locked out after too many failed logins. Default: true. */
  readonly userLockout?: boolean | undefined
  /** The lockout threshold and duration. Default: five failures and 15 minutes, as in Vault. */
  readonly userLockoutSettings?: UserLockoutSettings | undefined
  /**
   * Options for audit devices. The server itself sets `keepOut` (the folder in which audit files are forbidden) to the
   * store's folder.
   */
  readonly auditPlace?: Omit<AuditEnvironment, 'keepOut'> | undefined
  /**
   * The default and maximum lease TTLs, in seconds. Each is 768 hours if omitted, as in Vault. If you set only `max`,
   * to less than 768 hours, `default` gets the same value.
   */
  readonly leaseTtl?: { readonly default?: number | undefined; readonly max?: number | undefined } | undefined
  /** The path of the caller's PID file, for `sys/config/state/sanitized` to report. Default: none. */
  readonly pidFile?: string | undefined
  /**
   * Runs before the listeners open, for example to initialise and unseal the core or to make in-process requests. If it
   * fails, no listener is opened.
   */
  readonly beforeListen?: ((core: Core, local: LocalServer) => Promise<void>) | undefined
  /** Unix milliseconds. Default: the system clock. */
  readonly now?: (() => number) | undefined
  /** The source of random bytes. Default: the system's generator. */
  readonly random?: ((bytes: number) => Buffer) | undefined
  /** Receives server events for logging. By default they are discarded. */
  readonly report?: Report | undefined
  /** Lets `sys/loggers` read and change the log levels of the program that embeds the server. Default: none. */
  readonly loggers?: LoggersPort | undefined
  /** The version of the program that embeds the server, for `sys/plenum/status`. */
  readonly version?: string | undefined
  /** How long requests in progress may take to finish during shutdown, in ms. Default 10,000. */
  readonly stopWithinMs?: number | undefined
  /** Injects failures into requests that arrive at the listeners. Default: none. */
  readonly testOnlyFaults?: FaultSource | undefined
}

/** The server's HTTP API for in-process clients. */
export interface LocalServer {
  /** Handles a request. Never rejects. */
  answer(request: DirectRequest): Promise<DirectAnswer>
}

export interface EmbeddedServer extends LocalServer {
  /** The first of `addresses`. */
  readonly address: string
  /**
   * The addresses that the server listens on, such as `http://127.0.0.1:8200` or `unix:///run/plenum.sock`. The address
   * for the `port` option comes first, followed by one for each item in `listeners`.
   */
  readonly addresses: readonly string[]
  readonly core: Core
  /**
   * Reloads the certificate, key and client CA of each open TLS listener. The new values come from the item in
   * `listeners` that has the same address. No other settings are reloaded, and only new connections are affected. If
   * the new values are invalid, the listener keeps its old ones.
   */
  renewTls(listeners: readonly Listener[]): readonly TlsRenewal[]
  /** Finishes requests in progress, then seals and closes the store. */
  close(): Promise<void>
}

/**
 * Opens the server core without listening for requests. Use this function to work on a store while its server is
 * stopped. The core starts sealed, and the caller must close it. A caller that adds an HTTP layer passes `listening`,
 * which returns the listen addresses.
 * @throws {StoreError} if the store cannot be opened or is already open
 */
export function openCore(
  options: Omit<ServerOptions, 'port' | 'listeners' | 'beforeListen' | 'stopWithinMs' | 'testOnlyFaults'>,
  listening: () => readonly string[] = () => [],
): Core {
  const { storage: kind, auditFolders, userLockout, now, random, report = () => undefined, version } = options
  return createCore({
    storage: openStorage(kind),
    storageType: kind.kind === 'memory' ? 'inmem' : 'lmdb',
    ...(now === undefined ? {} : { now }),
    ...(random === undefined ? {} : { random }),
    ...(auditFolders === undefined ? {} : { auditFolders }),
    ...(userLockout === undefined ? {} : { userLockout }),
    userLockoutSettings: options.userLockoutSettings,
    configState: configStateOf(options),
    auditPlace: { ...options.auditPlace, keepOut: kind.kind === 'lmdb' ? [kind.folder] : [] },
    ...(options.leaseTtl === undefined ? {} : { leaseTtl: systemLeaseTtl(options.leaseTtl) }),
    ...(version === undefined ? {} : { version }),
    report,
    loggers: options.loggers,
    listeners: listening,
  })
}

/**
 * Starts the server. Like Vault, it starts sealed: unseal it through `core` or over HTTP.
 * @throws {StoreError} if the store cannot be opened
 * @throws {ListenError} if a listener cannot be opened, in which case the store is closed again
 */
export async function startServer(options: ServerOptions): Promise<EmbeddedServer> {
  const { report = () => undefined, stopWithinMs } = options
  let front: HttpLayer | undefined
  const onInternalError = (error: unknown): void => report({ kind: 'internal-error', error, requestId: '' })
  const core = openCore(options, () => front?.addresses ?? [])
  try {
    const local: LocalServer = {
      answer: createDirectHandler(core, {
        maxBodyBytes: MAX_BODY_BYTES,
        onInternalError,
      }),
    }
    await options.beforeListen?.(core, local)
    const opened = await listen(core, {
      listeners: listenersOf(options),
      ...(stopWithinMs === undefined ? {} : { stopWithinMs }),
      onInternalError,
      onMalformed: (request) => report({ kind: 'request-malformed', ...request }),
      ...(options.testOnlyFaults === undefined ? {} : { testOnlyFaults: options.testOnlyFaults }),
    })
    front = opened
    for (const address of opened.addresses) report({ kind: 'listening', address, tls: address.startsWith('https:') })
    return {
      address: opened.addresses[0] ?? '',
      addresses: opened.addresses,
      core,
      ...local,
      renewTls: (fresh) => opened.renewTls(fresh),
      async close() {
        await opened.close()
        await core.close()
      },
    }
  } catch (error) {
    await core.close()
    throw error
  }
}

/** Returns the listener for `port`, if set, followed by the other listeners. */
function listenersOf({ port, listeners = [] }: ServerOptions): readonly Listener[] {
  return [...(port === undefined ? [] : [{ kind: 'tcp' as const, host: '127.0.0.1', port }]), ...listeners]
}

/** Describes the server's configuration with Vault's field names. Key and certificate paths are never included. */
function configStateOf(options: ServerOptions): JsonObject {
  const { storage, leaseTtl, pidFile } = options
  return {
    storage: { type: storage.kind === 'memory' ? 'inmem' : 'lmdb' },
    listeners: listenersOf(options).map((listener) =>
      listener.kind === 'unix'
        ? { type: 'unix', config: { address: listener.path } }
        : {
            type: 'tcp',
            config: { address: `${listener.host}:${listener.port}`, tls_disable: listener.tls === undefined },
          },
    ),
    default_lease_ttl: leaseTtl?.default ?? 0,
    max_lease_ttl: leaseTtl?.max ?? 0,
    ...userLockoutState(options.userLockoutSettings ?? {}),
    pid_file: pidFile ?? '',
    disable_clustering: true,
    enable_ui: false,
  }
}

/** Describes the user lockout settings, if any are configured. Durations are in nanoseconds, as in Vault. */
function userLockoutState(settings: UserLockoutSettings): JsonObject {
  const configured = LOCKOUT_SCOPES.filter((scope) => settings[scope] !== undefined)
  if (configured.length === 0) return {}
  return {
    user_lockout_configs: [...new Set(['all', ...configured])].map((type) => {
      const { threshold, duration, counterReset, disabled } = userLockoutOfType(type, settings)
      return {
        type,
        lockout_threshold: threshold,
        lockout_duration: nanoseconds(duration),
        lockout_counter_reset: nanoseconds(counterReset),
        disable_lockout: disabled,
      }
    }),
  }
}

function nanoseconds(seconds: number): number {
  return Math.round(seconds * 1e9)
}

function openStorage(kind: ServerOptions['storage']): PhysicalStorage {
  return kind.kind === 'memory' ? createMemoryStorage(kind.content) : openLmdbStorage({ folder: kind.folder })
}

export {
  type AuditEnvironment,
  type Core,
  type Flaw,
  type InitializeOptions,
  type LoggersPort,
  type Report,
  type ServerEvent,
  VAULT_VERSION,
} from './core/index.ts'
export {
  type ConfiguredListener,
  type LogFormat,
  type LogLevel,
  mergeUserLockouts,
  parseAddress,
  readServerConfig,
  type ServerConfig,
} from './config/index.ts'
export {
  type Fault,
  type FaultSource,
  ListenError,
  type Listener,
  type TlsRenewal,
  type TlsSettings,
} from './http/index.ts'
export { decodeShare, KeyFileError, Quorum, readKeyFile, writeKeyFile } from './seal/index.ts'
export { isStoreFolder, readStored, requireNotInUse } from './storage/index.ts'
