/**
 * Runs a hub's embedded server in this process: starts it, initialises its store on first use, unseals it and enables
 * its audit log. For read-only work, `serveInMemoryCopy` serves an in-memory copy of the store instead.
 *
 * Invariants:
 * - The unseal key is on disk before anything in the store depends on it, so a crash cannot leave a store without a
 *   key.
 * - A root token is never written to disk. It is revoked as soon as the work that needs it finishes, and it is not used
 *   for anything else until the audit log is enabled.
 */
import { basename } from 'node:path'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import {
  type Core,
  type EmbeddedServer,
  KeyFileError,
  readKeyFile,
  readStored,
  type ServerOptions,
  startServer,
  writeKeyFile,
} from '../../../server/index.ts'
import { createChildToken, revokeSelf, saveSnapshot, staticToken, VaultClient } from '../../../vault/index.ts'
import { checkEmbeddedStore, rememberStore } from './missing-store.ts'
import { embeddedOf, type OpenHub, runOf, shown } from '../open-hub.ts'
import { dropOtherCredentials } from '../other-credentials.ts'
import type { RunFolder } from '../run-folder.ts'
import { prepareHome } from '../store-location.ts'
import { removeServerFile, writeServerFile } from './server-file.ts'
import { type ServerErrors, watchServerErrors } from './server-errors.ts'
import { endSharing, ensureStoresFile } from '../stores.ts'
import { userLockoutOf } from './user-lockout.ts'
import { embeddedEndpoint, type Endpoint, notRunning } from '../endpoint.ts'
import type { Observer } from '../observer.ts'
import { withClient } from '../../../vault/with-client.ts'
import { canListen } from './ports.ts'

export interface Embedded {
  readonly endpoint: Endpoint
  /** Runs `work` with a root token, which is revoked afterwards even if `work` fails. */
  asRoot<T>(work: (client: VaultClient) => Promise<T>): Promise<T>
  /** Reopens the audit log after log rotation has moved the file. */
  reopenAudit(): void
  /** Waits for in-flight requests, then seals and closes the store. */
  close(): Promise<void>
}

/**
 * Starts the embedded server. On failure, nothing is left running.
 * @throws {ListenError | StoreError | KeyFileError}
 */
export async function startEmbedded(hub: OpenHub, port: number, observer: Observer): Promise<Embedded> {
  const { run, environment } = hub
  checkEmbeddedStore(hub, observer)
  if (run.data === run.path)
    throw new CommandError('store-unmoved', `cannot move the stores out of ${shown(run.path)} while one is in use`, {
      hint: `stop the commands that use this hub, run ${embeddedOf(hub.hub)
        .map((name) => plenum('down', name))
        .join(' and ')}, and try again`,
    })
  prepareHome(hub)
  ensureStoresFile(run.data, hub.stores)
  let firstToken: Sensitive<string> | undefined
  const serverErrors = watchServerErrors(observer)
  const server = await startServer({
    ...(await settingsOf(hub, run, serverErrors)),
    storage: { kind: 'lmdb', folder: run.vault },
    port,
    // This runs before the server listens, so that no other client can initialise a new store before Plenum does.
    beforeListen: async (core) => {
      if (!core.initialized) firstToken = await initialize(hub, core, observer)
      endSharing(run.data, environment)
      await withKey(hub, core.storeId, (key) => unseal(hub, core, key))
    },
  })
  try {
    const { storeId } = server.core
    const running = { pid: process.pid, address: server.address, storeId }
    writeServerFile(run, running)
    rememberStore(hub, storeId, observer)
    return {
      endpoint: embeddedEndpoint(running),
      asRoot: rootOf(server, {
        serverErrors,
        auditLog: run.auditLog,
        async newToken() {
          const unused = firstToken
          firstToken = undefined
          return unused?.reveal() ?? withKey(hub, storeId, (key) => server.core.generateRootToken(key))
        },
      }),
      reopenAudit: () => server.core.reopenAudit(),
      async close() {
        try {
          removeServerFile(run)
        } finally {
          await server.close()
        }
      },
    }
  } catch (error) {
    await server.close()
    throw error
  }
}

/**
 * Serves an existing store on a free port. It does not write `server.json`, so other commands still treat the server as
 * stopped. The caller must hold the store's lock (`inTurn`).
 * @throws {StoreError | KeyFileError}
 */
export async function startUnlisted(hub: OpenHub, observer: Observer): Promise<Unlisted> {
  const { run } = hub
  const serverErrors = watchServerErrors(observer)
  const server = await startServer({
    ...(await settingsOf(hub, run, serverErrors)),
    storage: { kind: 'lmdb', folder: run.vault },
    port: 0,
    async beforeListen(core) {
      if (!core.initialized) throw notRunning(hub)
      await withKey(hub, core.storeId, (key) => unseal(hub, core, key))
    },
  })
  const { storeId } = server.core
  const newToken = () => withKey(hub, storeId, (key) => server.core.generateRootToken(key))
  return {
    address: server.address,
    storeId,
    asRoot: rootOf(server, { serverErrors, auditLog: run.auditLog, newToken }),
    close: () => server.close(),
  }
}

/** Throws the error that `startEmbedded` would throw if it cannot listen on `port`. @throws {ListenError} */
export async function requireFreePort(port: number): Promise<void> {
  if (await canListen(port)) return
  const server = await startServer({ storage: { kind: 'memory' }, port })
  await server.close()
}

export interface Unlisted extends Pick<Embedded, 'asRoot' | 'close'> {
  readonly address: string
  readonly storeId: string
}

/**
 * Serves an in-memory copy of the environment's store. Only this process can reach the copy, and all changes are
 * discarded on close. If the store exists on disk, requests are recorded in its audit log. Nothing else is written to
 * disk.
 * @throws {StoreError | KeyFileError}
 */
export async function serveInMemoryCopy(
  hub: OpenHub,
  observer: Observer,
): Promise<Pick<Embedded, 'endpoint' | 'asRoot' | 'close'>> {
  // A service without a store is empty, even if the environment once had an embedded store.
  if (hub.target.kind === 'service') return openInMemory(hub, { content: [], audit: hub.run, observer })
  checkEmbeddedStore(hub, observer)
  const own = await readStored(hub.run.vault)
  if (own.length > 0 || !sharesFirst(hub)) return openInMemory(hub, { content: own, audit: hub.run, observer })
  const first = firstRun(hub)
  return openInMemory(hub, { content: await readStored(first.vault), audit: first, observer })
}

/**
 * Returns a snapshot of the environment's store, even while its server is running. The snapshot is taken from an
 * in-memory copy of the store. The request uses a single-use token, so that the snapshot contains no valid root token.
 */
export async function snapshotOfStore(hub: OpenHub, observer: Observer): Promise<Buffer> {
  const copy = await openInMemory(hub, { content: await readStored(hub.run.vault), audit: hub.run, observer, port: 0 })
  try {
    const token = await copy.asRoot((root) => createChildToken(root, { no_parent: true, num_uses: 1, ttl: '10m' }))
    const client = new VaultClient({ address: copy.address, tokens: staticToken(token), maxRetries: 0 })
    return await withClient(client, saveSnapshot)
  } finally {
    await copy.close()
  }
}

function sharesFirst({ stores, environment }: OpenHub): boolean {
  return stores.copies.includes(environment)
}

function firstRun(hub: OpenHub): RunFolder {
  return runOf(hub, hub.stores.first)
}

/** The address shown in messages for a server that has no listener. */
const IN_PROCESS_ADDRESS = 'http://embedded'

interface InMemoryOptions {
  /** The contents of the store on disk. Empty if there is no store. */
  readonly content: Awaited<ReturnType<typeof readStored>>
  /** The folder whose audit log records the server's requests. */
  readonly audit: RunFolder
  readonly observer: Observer
  /** The port to listen on. By default the server has no listener. */
  readonly port?: number
}

async function openInMemory(hub: OpenHub, { content, audit, observer, port }: InMemoryOptions) {
  const serverErrors = watchServerErrors(observer)
  /** The unseal key, if the store was initialised in memory. Undefined if the content came from a store on disk. */
  let ownKey: Buffer | undefined
  const useKey = <T>(storeId: string, use: (key: Buffer) => Promise<T>): Promise<T> =>
    ownKey === undefined ? withKey(hub, storeId, use) : use(ownKey)
  const server = await startServer({
    ...(await settingsOf(hub, audit, serverErrors)),
    storage: { kind: 'memory', content },
    port,
    async beforeListen(core) {
      if (!core.initialized) [ownKey] = (await core.initialize({ shares: 1, threshold: 1 })).keys
      await useKey(core.storeId, (key) => unseal(hub, core, key))
    },
  })
  const { core } = server
  return {
    endpoint: embeddedEndpoint({ address: IN_PROCESS_ADDRESS, storeId: core.storeId }, server),
    asRoot: rootOf(server, {
      serverErrors,
      auditLog: ownKey === undefined ? audit.auditLog : undefined,
      newToken: () => useKey(core.storeId, (key) => core.generateRootToken(key)),
    }),
    address: server.address,
    content: () => core.content(),
    close: () => server.close(),
  }
}

async function settingsOf(
  { env }: OpenHub,
  { home }: RunFolder,
  { report }: ServerErrors,
): Promise<Pick<ServerOptions, 'auditFolders' | 'userLockout' | 'appRoleLockout' | 'report'>> {
  // Disable lockout for AppRole. A secret ID cannot be guessed, so lockout adds no protection. It would also do harm:
  // failed logins with a retired secret ID would lock out the clients that use the new one.
  return {
    auditFolders: [home],
    userLockout: userLockoutOf(env.all()),
    appRoleLockout: false,
    report,
  }
}

interface RootOptions {
  readonly serverErrors: ServerErrors
  /** The path of the audit log. Undefined for an in-memory store that started empty, which needs no auditing. */
  readonly auditLog: string | undefined
  readonly newToken: () => Promise<string>
}

function rootOf(server: EmbeddedServer, { serverErrors, auditLog, newToken }: RootOptions): Embedded['asRoot'] {
  return async (work) => {
    try {
      return await withRootToken(openLocally(server, sensitive(await newToken())), async (client) => {
        if (auditLog !== undefined) await enableAudit(client, basename(auditLog))
        return work(client)
      })
    } catch (error) {
      // The client only saw status 500, so prefer the more detailed error from inside the server.
      throw serverErrors.first ?? error
    }
  }
}

/**
 * Initialises the store and returns its first root token.
 *
 * If this environment used to share a store with another environment, the new store starts as a copy of the shared
 * store. Copying and initialising are one atomic write, so a crash cannot leave a partial copy.
 */
async function initialize(hub: OpenHub, core: Core, observer: Observer): Promise<Sensitive<string>> {
  const content = sharesFirst(hub) ? await readStored(firstRun(hub).vault) : []
  const shared = content.length === 0 ? undefined : await openInMemory(hub, { content, audit: hub.run, observer })
  try {
    await shared?.asRoot((client) => dropOtherCredentials(hub, client))
    const { keys, rootToken } = await core.initialize({
      shares: 1,
      threshold: 1,
      content: shared?.content(),
      beforeCommit: async (made, storeId) => {
        for (const key of made) writeKeyFile(hub.config.unsealKey(storeId), key, storeId)
      },
    })
    for (const key of keys) key.fill(0)
    return sensitive(rootToken)
  } finally {
    await shared?.close()
  }
}

async function unseal(hub: OpenHub, core: Core, key: Buffer): Promise<void> {
  try {
    await core.unsealWithKey(key)
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'invalid-request')) throw cause
    throw new KeyFileError(
      'key-file-wrong-store',
      `the key in ${hub.config.unsealKey(core.storeId)} does not unseal this store: restore the store's original key file`,
      { cause },
    )
  }
}

async function withKey<T>(hub: OpenHub, storeId: string, use: (key: Buffer) => Promise<T>): Promise<T> {
  const key = readKeyFile(hub.config.unsealKey(storeId), storeId)
  try {
    return await use(key)
  } finally {
    key.fill(0)
  }
}

/**
 * The maximum number of concurrent requests for an in-process client. It is high because concurrent writes share one
 * disk sync and no network is involved.
 */
const MAX_LOCAL_REQUESTS = 128

export function openLocally(local: EmbeddedServer, token: Sensitive<string>): VaultClient {
  const address = local.address === '' ? IN_PROCESS_ADDRESS : local.address
  return new VaultClient({ address, local, tokens: staticToken(token), maxRetries: 0, connections: MAX_LOCAL_REQUESTS })
}

async function withRootToken<T>(client: VaultClient, work: (client: VaultClient) => Promise<T>): Promise<T> {
  try {
    const result = await work(client)
    await revokeSelf(client)
    return result
  } catch (error) {
    // Still try to revoke the token, but ignore a failure so that the original error is reported.
    await Promise.allSettled([revokeSelf(client)])
    throw error
  } finally {
    await client.close()
  }
}

const AUDIT_DEVICE = 'file/'

/**
 * Enables the file audit device unless it is already enabled. `file` is relative to the server's audit folder, because
 * the hub's folder may be moved or copied.
 */
async function enableAudit(client: VaultClient, file: string): Promise<void> {
  const { body } = await client.request('GET', 'sys/audit')
  const devices = typeof body === 'object' && body !== null && 'data' in body ? body['data'] : null
  if (typeof devices === 'object' && devices !== null && AUDIT_DEVICE in devices) return
  // Do not log the responses to list requests, because `plenum list` would grow the audit log by more than 1 KB per
  // entry. The log still shows who listed which folder.
  await client.request('POST', 'sys/audit/file', {
    body: { type: 'file', options: { file_path: file, elide_list_responses: 'true' } },
  })
}
