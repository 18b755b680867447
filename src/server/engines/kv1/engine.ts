/**
 * The KV version 1 engine: each secret is one JSON object, and every write replaces it completely.
 *
 * Invariant: a read returns exactly what was last written, including the exact form of numbers. It never returns a mix
 * of two writes. If an individual secret is rolled back in storage, the rollback is detected (`secret-store.ts`).
 *
 * Before a mount is upgraded to version 2, this engine stops accepting requests. The two engines therefore never write
 * at the same time.
 *
 * Leases are not implemented, so nothing expires. `lease_duration` is only a hint, taken from the secret or the mount's
 * default.
 */
import { type JsonObject, stringifyJson } from '../../../base/json/index.ts'
import { signedDurationField } from '../../logical/fields.ts'
import { pageFields } from '../../logical/paging.ts'
import {
  type Backend,
  invalidRequest,
  isKeyPath,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  unsupportedOperation,
  upgrading,
} from '../../logical/index.ts'
import { type Page, pageOf, scanPage, type Storage, StorageKeyError } from '../../storage/index.ts'
import { SecretStore } from './secret-store.ts'
import { UnversionedSecrets } from './unversioned.ts'

interface Kv1Options {
  /** The mount's own storage view. */
  readonly storage: Storage
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
}

export function createKv1({ storage, now }: Kv1Options): Backend {
  const secrets = new SecretStore(storage, now)
  let retired = false
  function handle(request: LogicalRequest): LogicalResponse | Promise<LogicalResponse> {
    if (retired) throw upgrading()
    return perform(secrets, request)
  }

  return {
    type: 'kv',
    isUnauthenticated: () => false,
    needsSudo: () => false,
    exists(path) {
      if (!isKeyPath(path)) return undefined
      try {
        return secrets.has(path)
      } catch (error) {
        // `handle` rejects the invalid path later, after the policy check.
        if (error instanceof StorageKeyError) return undefined
        throw error
      }
    },
    handle,
    async retire() {
      retired = true
      await secrets.settled()
      const { all, damaged } = await new UnversionedSecrets(storage).count()
      if (damaged > 0) {
        throw invalidRequest(
          `cannot upgrade the mount because ${damaged} of ${all} secrets are unreadable: restore the store from a backup, or overwrite or delete those secrets`,
        )
      }
    },
  }
}

function perform(
  secrets: SecretStore,
  { operation, path, data }: LogicalRequest,
): LogicalResponse | Promise<LogicalResponse> {
  switch (operation) {
    case 'read':
      return read(secrets, path)
    case 'list':
      return list(secrets, path, pageFields(data))
    case 'scan':
      return scan(secrets, path, pageFields(data))
    case 'create':
    case 'update':
      return write(secrets, path, data)
    case 'delete':
      return remove(secrets, path)
    case 'patch':
      throw unsupportedOperation()
  }
}

async function list(secrets: SecretStore, folder: string, page: Page): Promise<LogicalResponse> {
  return { kind: 'list', keys: pageOf(await secrets.list(folder), page) }
}

async function scan(secrets: SecretStore, folder: string, page: Page): Promise<LogicalResponse> {
  return { kind: 'list', keys: await scanPage((below) => secrets.list(below), folder, page) }
}

function read(secrets: SecretStore, path: string): LogicalResponse {
  const data = isKeyPath(path) ? secrets.find(path) : undefined
  if (data === undefined) return { kind: 'none' }
  return { kind: 'data', data, leaseDuration: ownDuration(data) ?? 'default' }
}

async function write(secrets: SecretStore, path: string, data: JsonObject): Promise<LogicalResponse> {
  if (path === '') throw invalidRequest('missing path')
  if (path.endsWith('/')) throw invalidRequest("cannot write to a path ending in '/'")
  if (Object.keys(data).length === 0) throw invalidRequest('missing data fields')
  await secrets.put(path, stringifyJson(data))
  return { kind: 'none' }
}

async function remove(secrets: SecretStore, path: string): Promise<LogicalResponse> {
  if (isKeyPath(path)) await secrets.remove(path)
  return { kind: 'none' }
}

/**
 * Returns the secret's lease duration, in seconds. Reads the `ttl` field, or the `lease` field if the secret has no
 * `ttl`.
 */
function ownDuration(data: JsonObject): number | undefined {
  try {
    return signedDurationField(data, Object.hasOwn(data, 'ttl') ? 'ttl' : 'lease')
  } catch (error) {
    // The user's `ttl` field may have nothing to do with leases, so an invalid duration is not an error.
    if (error instanceof LogicalError) return undefined
    throw error
  }
}
