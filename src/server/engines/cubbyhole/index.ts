/**
 * The cubbyhole engine: private secret storage for each service token. Always mounted.
 *
 * Invariant: paths are resolved under the calling token's ID, so no other token can access them, not even a root token.
 * The token store deletes a cubbyhole in the same commit as its token (`token/record.ts`).
 *
 *     <token ID>/secret/<path>   the secret as UTF-8 JSON
 *     <token ID>/mark/<path>     a revision marker that detects rollbacks (`storage/marked.ts`)
 */
import { type JsonObject, parseJson, stringifyJson } from '../../../base/json/index.ts'
import {
  type Backend,
  invalidRequest,
  isKeyPath,
  type LogicalRequest,
  type LogicalResponse,
  permissionDenied,
  type TokenEntry,
  unsupportedOperation,
} from '../../logical/index.ts'
import { MarkedEntries, type Storage, StorageKeyError } from '../../storage/index.ts'

interface CubbyholeOptions {
  /** The area of the token store in which each token's cubbyhole is stored. */
  readonly storage: Storage
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /**
   * Runs a change to a token's data. Changes are serialized per token.
   * @throws {LogicalError} 403 if the token no longer exists
   */
  readonly changeIfActive: (owner: TokenEntry, change: () => Promise<void>) => Promise<void>
}

export function createCubbyhole({ storage, now, changeIfActive }: CubbyholeOptions): Backend {
  const entriesOf = ({ id }: TokenEntry): MarkedEntries =>
    new MarkedEntries({ storage, values: `${id}/secret/`, marks: `${id}/mark/`, now })

  function handle({ operation, path, data, caller }: LogicalRequest): LogicalResponse | Promise<LogicalResponse> {
    const owner = ownerOf(caller)
    const entries = entriesOf(owner)
    switch (operation) {
      case 'read':
        return read(entries, path)
      case 'list':
        return list(entries, path)
      case 'create':
      case 'update':
        return write(owner, entries, path, data)
      case 'delete':
        return remove(owner, entries, path)
      case 'patch':
      case 'scan':
        throw unsupportedOperation()
    }
  }

  async function write(
    owner: TokenEntry,
    entries: MarkedEntries,
    path: string,
    data: JsonObject,
  ): Promise<LogicalResponse> {
    if (path === '') throw invalidRequest('missing path')
    if (path.endsWith('/')) throw invalidRequest("cannot write to a path ending in '/'")
    if (Object.keys(data).length === 0) throw invalidRequest('missing data fields')
    const document = Buffer.from(stringifyJson(data))
    await changeIfActive(owner, () => entries.put(path, document))
    return { kind: 'none' }
  }

  async function remove(owner: TokenEntry, entries: MarkedEntries, path: string): Promise<LogicalResponse> {
    if (isKeyPath(path)) await changeIfActive(owner, () => storage.commit(entries.removal(path)))
    return { kind: 'none' }
  }

  return {
    type: 'cubbyhole',
    isUnauthenticated: () => false,
    needsSudo: () => false,
    exists(path, caller) {
      if (caller?.type !== 'service' || !isKeyPath(path)) return undefined
      try {
        return entriesOf(caller).has(path)
      } catch (error) {
        // `handle` rejects the invalid path later, after the policy check.
        if (error instanceof StorageKeyError) return undefined
        throw error
      }
    },
    handle,
  }
}

async function list(entries: MarkedEntries, folder: string): Promise<LogicalResponse> {
  return { kind: 'list', keys: await entries.list(folder) }
}

function read(entries: MarkedEntries, path: string): LogicalResponse {
  if (path === '') throw invalidRequest('missing path')
  const bytes = isKeyPath(path) ? entries.get(path) : undefined
  return bytes === undefined
    ? { kind: 'none' }
    : { kind: 'data', data: parseJson(bytes.toString('utf8')) as JsonObject }
}

/**
 * Returns the token that owns the cubbyhole. Batch tokens are rejected: they are not stored, so their cubbyholes could
 * never be cleaned up (security statement S38).
 */
function ownerOf(caller: TokenEntry | undefined): TokenEntry {
  if (caller === undefined) throw permissionDenied()
  if (caller.type === 'service') return caller
  throw invalidRequest('cubbyhole operations are only supported by "service" type tokens')
}
