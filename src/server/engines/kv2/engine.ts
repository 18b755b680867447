/**
 * The KV version 2 engine. Routes each API prefix, such as `data/`, to its handlers. All handlers share one `KeyStore`.
 *
 * Invariant: after parsing a write request, the engine locks the secret. Under that lock, it reads the current state,
 * computes the change (`versions.ts`) and commits. If several writes use the same check-and-set version, exactly one
 * succeeds.
 */
import {
  type Backend,
  invalidRequest,
  type LogicalRequest,
  type LogicalResponse,
  type Operation,
  unsupportedOperation,
} from '../../logical/index.ts'
import { type Storage, StorageKeyError, inSlices } from '../../storage/index.ts'
import { configOperations } from './config-path.ts'
import { dataOperations, subkeysOperations } from './data-paths.ts'
import { KeyStore } from './key-store.ts'
import { detailedMetadataOperations, metadataOperations } from './metadata-paths.ts'
import { MountConfigStore } from './mount-config.ts'
import type { Engine, Operations } from './operations.ts'
import { KeyedMutex } from '../../../base/concurrency/index.ts'
import { type Unversioned, Upgrade } from './upgrade.ts'
import { deleteOperations, destroyOperations, undeleteOperations } from './version-paths.ts'

interface Kv2Options {
  /** The mount's own storage view. */
  readonly storage: Storage
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** The mount's KV version 1 secrets that still need upgrading. Default: none. */
  readonly unversioned?: Unversioned
}

const NOTHING: Unversioned = {
  isEmpty: () => true,
  paths: () => inSlices([]),
  document: () => undefined,
  removal: () => [],
}

/**
 * Under these API prefixes, writing to a secret that does not exist yet needs the `create` capability instead of
 * `update`.
 */
const WITH_EXISTENCE_CHECK: ReadonlySet<string> = new Set(['data', 'metadata'])

export function createKv2(options: Kv2Options): Backend {
  const engine = createEngine(options)
  const upgrade = new Upgrade(engine, options.unversioned ?? NOTHING)
  const prefixes: ReadonlyMap<string, Operations> = new Map([
    ['data', dataOperations(engine)],
    ['metadata', metadataOperations(engine)],
    ['detailed-metadata', detailedMetadataOperations(engine)],
    ['delete', deleteOperations(engine)],
    ['undelete', undeleteOperations(engine)],
    ['destroy', destroyOperations(engine)],
    ['subkeys', subkeysOperations(engine)],
  ])
  const config = configOperations(engine)

  const route = (request: LogicalRequest): LogicalResponse | Promise<LogicalResponse> => {
    const { path } = request
    const slash = path.indexOf('/')
    if (slash === -1) return path === 'config' ? run(config, request, '') : invalidPath(request)
    const found = prefixes.get(path.slice(0, slash))
    return found === undefined ? invalidPath(request) : run(found, request, path.slice(slash + 1))
  }

  function handle(request: LogicalRequest): LogicalResponse | Promise<LogicalResponse> {
    try {
      if (!upgrade.isDone) throw upgrade.refusal()
      const response = route(request)
      return response instanceof Promise ? response.catch(refuseUnstorablePath) : response
    } catch (error) {
      return refuseUnstorablePath(error)
    }
  }

  return {
    type: 'kv',
    isUnauthenticated: () => false,
    needsSudo: () => false,
    exists(path) {
      const slash = path.indexOf('/')
      if (slash === -1 || !WITH_EXISTENCE_CHECK.has(path.slice(0, slash))) return undefined
      try {
        if (!upgrade.isDone) return undefined
        return engine.keys.find(path.slice(slash + 1)) !== undefined
      } catch (error) {
        // `handle` rejects the invalid path later, after the policy check.
        if (error instanceof StorageKeyError) return undefined
        throw error
      }
    },
    handle,
    takeOver: () => upgrade.run(),
  }
}

/** Reports a path that the storage rejects (too long or unsafe) as a client error. */
function refuseUnstorablePath(error: unknown): never {
  if (error instanceof StorageKeyError) throw invalidRequest(`invalid secret path: ${error.message}`)
  throw error
}

function createEngine({ storage, now }: Kv2Options): Engine {
  const keys = new KeyStore(storage)
  const config = new MountConfigStore(storage)
  const writers = new KeyedMutex()
  const exclusively = <T>(path: string, work: () => Promise<T>) => writers.run(path, work)
  return {
    keys,
    config,
    now,
    exclusively,
    changeExisting: (path, change) =>
      exclusively(path, async () => {
        const meta = keys.find(path)?.meta
        if (meta === undefined) return
        const transition = change(meta, now())
        if (transition.next !== meta) await keys.change(path, transition)
      }),
  }
}

/** `path` is empty for `config`, which has no path parameter. */
function run(
  operations: Operations,
  request: LogicalRequest,
  path: string,
): LogicalResponse | Promise<LogicalResponse> {
  const operation = request.operation === 'create' ? 'update' : request.operation
  const handler = operations[operation]
  if (handler === undefined) throw unsupportedOperation()
  if ((operation === 'update' || operation === 'patch') && request.path.endsWith('/')) {
    throw invalidRequest("cannot write to a path ending in '/'")
  }
  return handler(request, path)
}

/**
 * The `vault kv` subcommand to suggest when a client uses a KV version 1 path. `patch` is omitted, because the error
 * for a patch request suggests no subcommand.
 */
const VERBS: Readonly<Record<Exclude<Operation, 'patch'>, string>> = {
  create: 'put',
  update: 'put',
  read: 'get',
  list: 'list',
  scan: 'list',
  delete: 'delete',
}

/**
 * Responds to a client that treats the mount as KV version 1. The response includes a warning whose text the Vault CLI
 * recognizes.
 */
function invalidPath({ operation, path }: LogicalRequest): LogicalResponse {
  if (operation === 'patch') throw unsupportedOperation()
  const warning =
    path === ''
      ? 'Non-listing operations on the root of a K/V v2 mount are not supported.'
      : `Invalid path for a versioned K/V secrets engine. See the API docs for the appropriate API endpoints to use. If using the Vault CLI, use 'vault kv ${VERBS[operation]}' for this operation.`
  return { kind: 'gone', data: null, warnings: [warning] }
}
