/**
 * The embedded Vault-compatible server: a single process that serves the Vault HTTP API from one encrypted store.
 *
 * Only `core/` depends on all the other folders. `http/` only translates requests and responses, and each engine and
 * auth method sees only its own storage. The README.md in this folder describes each part.
 *
 * The server serves only its own machine: plain HTTP on loopback. For production, use OpenBao or HashiCorp Vault.
 */
import { type AuditEnvironment, createCore, type Core, type Report } from './core/index.ts'
import {
  createDirectHandler,
  type DirectAnswer,
  type DirectRequest,
  type FaultSource,
  type HttpLimits,
  listen,
} from './http/index.ts'
import { createMemoryStorage, openLmdbStorage, type PhysicalStorage, type StoredEntry } from './storage/index.ts'

export interface ServerOptions {
  /**
   * The storage backend. The `memory` backend loses all data when the process exits. Its `content` option is the
   * initial data, in the form that `readStored` returns.
   */
  readonly storage:
    | { readonly kind: 'memory'; readonly content?: readonly StoredEntry[] | undefined }
    | { readonly kind: 'lmdb'; readonly folder: string }
  /** A port for plain HTTP on 127.0.0.1. Use 0 to pick a free port. If omitted, the server has no listener. */
  readonly port?: number | undefined
  readonly limits?: Partial<HttpLimits> | undefined
  /** Absolute paths of the folders in which audit files are allowed. Default: none. */
  readonly auditFolders?: readonly string[] | undefined
  /** Whether users are temporarily locked out after too many failed logins. Default: true. */
  readonly userLockout?: boolean | undefined
  /** Whether that also applies to AppRole. Default: true. */
  readonly appRoleLockout?: boolean | undefined
  /**
   * Options for audit devices. The server itself sets `keepOut` (the folder in which audit files are forbidden) to the
   * store's folder.
   */
  readonly auditPlace?: Omit<AuditEnvironment, 'keepOut'> | undefined
  /**
   * Runs before the listener opens, for example to initialise and unseal the core or to make in-process requests. If it
   * fails, no listener is opened.
   */
  readonly beforeListen?: ((core: Core, local: LocalServer) => Promise<void>) | undefined
  /** Unix milliseconds. Default: the system clock. */
  readonly now?: (() => number) | undefined
  /** The source of random bytes. Default: the system's generator. */
  readonly random?: ((bytes: number) => Buffer) | undefined
  /** Receives server events for logging. By default they are discarded. */
  readonly report?: Report | undefined
  /** Injects failures into requests that arrive at the listener. Default: none. */
  readonly testOnlyFaults?: FaultSource | undefined
}

/** The server's HTTP API for in-process clients. */
export interface LocalServer {
  /** Handles a request. Never rejects. */
  answer(request: DirectRequest): Promise<DirectAnswer>
}

export interface EmbeddedServer extends LocalServer {
  /** Such as `http://127.0.0.1:8200`. Empty if the server has no listener. */
  readonly address: string
  readonly core: Core
  /** Finishes requests in progress, then seals and closes the store. */
  close(): Promise<void>
}

/**
 * Opens the server core without listening for requests. Use this function to work on a store while its server is
 * stopped. The core starts sealed, and the caller must close it.
 * @throws {StoreError} if the store cannot be opened or is already open
 */
export function openCore(options: Omit<ServerOptions, 'port' | 'limits' | 'beforeListen' | 'testOnlyFaults'>): Core {
  const { storage: kind, auditFolders, userLockout, appRoleLockout, now, random, report = () => undefined } = options
  return createCore({
    storage: openStorage(kind),
    storageType: kind.kind === 'memory' ? 'inmem' : 'lmdb',
    ...(now === undefined ? {} : { now }),
    ...(random === undefined ? {} : { random }),
    ...(auditFolders === undefined ? {} : { auditFolders }),
    userLockout,
    appRoleLockout,
    auditPlace: { ...options.auditPlace, keepOut: kind.kind === 'lmdb' ? [kind.folder] : [] },
    report,
  })
}

/**
 * Starts the server. Like Vault, it starts sealed: unseal it through `core` or over HTTP.
 * @throws {StoreError} if the store cannot be opened
 * @throws {ListenError} if the listener cannot be opened, in which case the store is closed again
 */
export async function startServer(options: ServerOptions): Promise<EmbeddedServer> {
  const { port, limits, testOnlyFaults } = options
  const onInternalError = (error: unknown): void => options.report?.({ kind: 'internal-error', error, requestId: '' })
  const core = openCore(options)
  try {
    const local: LocalServer = { answer: createDirectHandler(core, onInternalError) }
    await options.beforeListen?.(core, local)
    const http = port === undefined ? undefined : await listen(core, { port, limits, onInternalError, testOnlyFaults })
    return {
      address: http?.address ?? '',
      core,
      ...local,
      async close() {
        await http?.close()
        await core.close()
      },
    }
  } catch (error) {
    await core.close()
    throw error
  }
}

function openStorage(kind: ServerOptions['storage']): PhysicalStorage {
  return kind.kind === 'memory' ? createMemoryStorage(kind.content) : openLmdbStorage({ folder: kind.folder })
}

export type { Core, Report, ServerEvent } from './core/index.ts'
export type { Fault, FaultSource } from './http/index.ts'
export { decodeShare, KeyFileError, Quorum, readKeyFile, writeKeyFile } from './seal/index.ts'
export { isStoreFolder, readStored, requireNotInUse } from './storage/index.ts'
