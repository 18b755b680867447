/**
 * Checks whether a server would reject data as too large, without writing the data.
 *
 * The server's limits cannot be read through the API. Instead, this module sends dummy data of the same size and
 * structure to an endpoint that has no side effects. The storage limit (`max_entry_size`) is not tested, because it
 * applies only to real writes.
 */
import type { Json } from '../base/sensitive/index.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'
import type { SecretData } from './kv-mount.ts'
import { describeSizeLimit } from './responses.ts'

/**
 * JSON shorter than this is not tested against the server's limits. It takes about 20,000 characters (a list of 10,000
 * single digits) to reach a default size limit. Shorter JSON can still exceed the limit on nesting depth.
 */
const MIN_TESTED_LENGTH = 20_000

/**
 * Returns a description of the limit that the data exceeds, if any. Sends no request for small data, and never sends
 * the real keys or values.
 * @throws {VaultError}
 */
export async function exceededLimit(
  client: VaultClient,
  data: SecretData,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const text = JSON.stringify(data.reveal())
  if (text.length < MIN_TESTED_LENGTH) return undefined
  const body = { paths: ['sys/health'], filler: fillerFor(JSON.parse(text) as Json) }
  try {
    await client.request('POST', 'sys/capabilities-self', { body, signal })
    return undefined
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    if (error.code === 'vault-too-large')
      return `${Buffer.byteLength(text)} bytes, ${describeSizeLimit(error.errors.join())}`
    // Vault checks the size limits before it checks the token. "Permission denied" therefore means that the data passed
    // the size checks.
    if (error.code === 'vault-denied') return undefined
    throw error
  }
}

/**
 * Returns dummy JSON with the same structure and string sizes as `value`. Vault measures strings in bytes as sent,
 * including escapes.
 */
function fillerFor(value: Json): Json {
  if (typeof value === 'string') return 'x'.repeat(Buffer.byteLength(JSON.stringify(value)) - 2)
  if (typeof value !== 'object' || value === null) return 0
  const items = Object.values(value).map(fillerFor)
  return Array.isArray(value) ? items : Object.fromEntries(items.entries())
}
