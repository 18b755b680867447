/**
 * Runs the embedded server of a hub in this process: starts it, initialises its store the first time, unseals it and
 * turns on its audit log. For work that only reads, `lookInto` serves a copy of the store in memory instead.
 *
 * Invariants:
 * - The unseal key is on disk before anything in the store depends on it, so that a crash leaves no store that nobody
 *   can open.
 * - A root token is never on disk. It is revoked as soon as the work that needs it has ended, and nothing is done with
 *   it before the audit log is on.
 */
import { basename } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import {
  type Core,
  type EmbeddedServer,
  KeyFileError,
  readKeyFile,
  readStored,
  type ServerOptions,
  startServer,
  writeKeyFile,
} from '../../server/index.ts'
import { createChildToken, revokeSelf, saveSnapshot, staticToken, VaultClient } from '../../vault/index.ts'
import { listenForContainers } from './container-listener.ts'
import { checkStore, rememberStore } from './missing-store.ts'
import { type OpenHub, runOf } from './open-hub.ts'
import { dropOtherCredentials } from './other-credentials.ts'
import type { RunFolder } from './run-folder.ts'
import { prepareHome } from './store-location.ts'
import { removeServerFile, writeServerFile } from './server-file.ts'
import { type ServerErrors, watchServerErrors } from './server-errors.ts'
import { endSharing, keepStores } from './stores.ts'
import { readVersion } from '../../base/system/version.ts'
import { userLockoutOf } from './user-lockout.ts'
import { embeddedEndpoint, type Endpoint, notRunning } from './endpoint.ts'
import type { Observer } from './observer.ts'
import { withClient } from '../../vault/with-client.ts'

export interface Embedded {
  readonly endpoint: Endpoint
  /** Does this work with a root token, which is revoked afterwards, also if the work fails. */
  asRoot<T>(work: (client: VaultClient) => Promise<T>): Promise<T>
  /** Opens the audit log again, after log rotation has moved the file. */
  reopenAudit(): void
  /** Lets requests under way finish, seals, closes the store. */
  close(): Promise<void>
}

/**
 * `listen` is the address for containers, if they may reach the server too.
 * @throws {ListenError | StoreError | KeyFileError} and leaves nothing running.
 */
export async function startEmbedded(
  hub: OpenHub,
  port: number,
  observer: Observer,
  listen?: string,
): Promise<Embedded> {
  const { run, environment } = hub
  checkStore(hub, observer)
  prepareHome(hub)
  keepStores(run.data, hub.stores)
  let firstToken: Sensitive<string> | undefined
  const troubles = watchServerErrors(observer)
  const containers = listen === undefined ? undefined : await listenForContainers(listen)
  const server = await startServer({
    ...(await settingsOf(hub, run, troubles)),
    storage: { kind: 'lmdb', folder: run.vault },
    port,
    listeners: containers === undefined ? [] : [containers.listener],
    // Done before the server listens, so that nobody else can initialise a new store first.
    beforeListen: async (core) => {
      if (!core.initialized) firstToken = await initialize(hub, core, observer)
      endSharing(run.data, environment)
      await withKey(hub, core.storeId, (key) => unseal(hub, core, key))
    },
  })
  try {
    const { storeId } = server.core
    const running = { pid: process.pid, address: server.address, storeId, containers: containers?.endpoint }
    writeServerFile(run, running)
    rememberStore(hub, storeId, observer)
    return {
      endpoint: embeddedEndpoint(running),
      asRoot: rootOf(server, {
        troubles,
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
 * Serves an existing store on a free port, without `server.json`: other commands still see a stopped server. The caller
 * has the turn.
 * @throws {StoreError | KeyFileError}
 */
export async function startUnlisted(hub: OpenHub, observer: Observer): Promise<Unlisted> {
  const { run } = hub
  const troubles = watchServerErrors(observer)
  const server = await startServer({
    ...(await settingsOf(hub, run, troubles)),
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
    asRoot: rootOf(server, { troubles, auditLog: run.auditLog, newToken }),
    close: () => server.close(),
  }
}

export interface Unlisted extends Pick<Embedded, 'asRoot' | 'close'> {
  readonly address: string
  readonly storeId: string
}

/**
 * Serves a copy of the environment's store in memory, to this process alone: all changes are lost when it closes. If
 * there is a store on disk, its audit log gets the entries; nothing else is written anywhere.
 * @throws {StoreError | KeyFileError}
 */
export async function lookInto(
  hub: OpenHub,
  observer: Observer,
): Promise<Pick<Embedded, 'endpoint' | 'asRoot' | 'close'>> {
  checkStore(hub, observer)
  const own = await readStored(hub.run.vault)
  if (own.length > 0 || !sharesFirst(hub)) return openInMemory(hub, { content: own, audit: hub.run, observer })
  const first = firstRun(hub)
  return openInMemory(hub, { content: await readStored(first.vault), audit: first, observer })
}

/**
 * A snapshot of the environment's store, also while its server runs. A copy in memory serves it to a token that is good
 * for that one request, so that no valid root token is in the snapshot.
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

/** The address that messages show for a server that does not listen. */
const NOWHERE = 'http://embedded'

interface InMemoryOptions {
  /** What a store on disk holds; empty where there is none. */
  readonly content: Awaited<ReturnType<typeof readStored>>
  /** The folder whose audit log gets the entries. */
  readonly audit: RunFolder
  readonly observer: Observer
  /** Default: it listens nowhere. */
  readonly port?: number
}

async function openInMemory(hub: OpenHub, { content, audit, observer, port }: InMemoryOptions) {
  const troubles = watchServerErrors(observer)
  /** The key of a store that was initialised here, in memory. Undefined if the content came from a store on disk. */
  let ownKey: Buffer | undefined
  const useKey = <T>(storeId: string, use: (key: Buffer) => Promise<T>): Promise<T> =>
    ownKey === undefined ? withKey(hub, storeId, use) : use(ownKey)
  const server = await startServer({
    ...(await settingsOf(hub, audit, troubles)),
    storage: { kind: 'memory', content },
    port,
    async beforeListen(core) {
      if (!core.initialized) [ownKey] = (await core.initialize({ shares: 1, threshold: 1 })).keys
      await useKey(core.storeId, (key) => unseal(hub, core, key))
    },
  })
  const { core } = server
  return {
    endpoint: embeddedEndpoint({ address: NOWHERE, storeId: core.storeId }, server),
    asRoot: rootOf(server, {
      troubles,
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
): Promise<Pick<ServerOptions, 'auditFolders' | 'userLockout' | 'userLockoutSettings' | 'report' | 'version'>> {
  // A secret ID cannot be guessed, and a lockout would let a retired one lock out its successor.
  const approle = { disabled: true, threshold: undefined, duration: undefined, counterReset: undefined }
  return {
    auditFolders: [home],
    userLockout: userLockoutOf(env.all()),
    userLockoutSettings: { approle },
    report,
    version: await readVersion(),
  }
}

interface RootOptions {
  readonly troubles: ServerErrors
  /** `undefined` if nothing has to be audited: a store that began empty, in memory. */
  readonly auditLog: string | undefined
  readonly newToken: () => Promise<string>
}

function rootOf(server: EmbeddedServer, { troubles, auditLog, newToken }: RootOptions): Embedded['asRoot'] {
  return async (work) => {
    try {
      return await withRootToken(openLocally(server, sensitive(await newToken())), async (client) => {
        if (auditLog !== undefined) await enableAudit(client, basename(auditLog))
        return work(client)
      })
    } catch (error) {
      // The client only saw status 500. The error inside the server says more.
      throw troubles.first ?? error
    }
  }
}

/**
 * Initialises the store and returns its first root token. An environment that shared the store of another one begins
 * with a copy of it. The copy is written in the same commit that initialises the store, so that after a crash there is
 * everything or nothing.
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
      `${hub.config.unsealKey(core.storeId)} does not open this store: put back the one that was written for it`,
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
 * How many requests a client in this process may have under way. Many, because writes that wait for the disk at the
 * same time share one wait, and no network limits them here.
 */
const AT_ONCE = 128

export function openLocally(local: EmbeddedServer, token: Sensitive<string>): VaultClient {
  const address = local.address === '' ? NOWHERE : local.address
  return new VaultClient({ address, local, tokens: staticToken(token), maxRetries: 0, connections: AT_ONCE })
}

async function withRootToken<T>(client: VaultClient, work: (client: VaultClient) => Promise<T>): Promise<T> {
  try {
    const result = await work(client)
    await revokeSelf(client)
    return result
  } catch (error) {
    // The first error is the one to report. The token is revoked all the same, if the server still answers.
    await Promise.allSettled([revokeSelf(client)])
    throw error
  } finally {
    await client.close()
  }
}

const AUDIT_DEVICE = 'file/'

/** `file` is relative to the server's audit folder, because the hub's folder may be moved or copied. */
async function enableAudit(client: VaultClient, file: string): Promise<void> {
  const { body } = await client.request('GET', 'sys/audit')
  const devices = typeof body === 'object' && body !== null && 'data' in body ? body['data'] : null
  if (typeof devices === 'object' && devices !== null && AUDIT_DEVICE in devices) return
  // The answer to `plenum list` would add more than 1 KB for each entry. The log still says who listed which folder.
  await client.request('POST', 'sys/audit/file', {
    body: { type: 'file', options: { file_path: file, elide_list_responses: 'true' } },
  })
}
