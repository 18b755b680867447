/**
 * Finds out whether a server would refuse data as too large, without writing them. The limits are settings that a token
 * cannot read, so large data are tried: filler of the same shape goes to an endpoint that changes nothing. That does
 * not reach the storage, whose own limit (`max_entry_size`) shows only in a write.
 */
import { exactJsonText, type Json } from '../base/sensitive/index.ts'
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'
import type { SecretData } from './kv-mount.ts'
import { limitNamedIn } from './refusals.ts'

/** A list of 10,000 digits, which is the shortest text that exceeds a default limit other than that of depth. */
const SMALL = 20_000

/** Names the limit. Sends no request for data of a usual size, and never a name or a value. @throws {VaultError} */
export async function exceededLimit(
  client: VaultClient,
  data: SecretData,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const text = exactJsonText(data.reveal())
  if (text.length < SMALL) return undefined
  const body = { paths: ['sys/health'], filler: fillerFor(JSON.parse(text) as Json) }
  try {
    await client.request('POST', 'sys/capabilities-self', { body, signal })
    return undefined
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    if (error.code === 'vault-too-large')
      return `${Buffer.byteLength(text)} bytes, ${limitNamedIn(error.errors.join())}`
    // Limits are checked before the token is.
    if (error.code === 'vault-denied') return undefined
    throw error
  }
}

/** Vault counts the bytes of a string as they are sent, with its escapes. */
function fillerFor(value: Json): Json {
  if (typeof value === 'string') return 'x'.repeat(Buffer.byteLength(JSON.stringify(value)) - 2)
  if (typeof value !== 'object' || value === null) return 0
  const items = Object.values(value).map(fillerFor)
  return Array.isArray(value) ? items : Object.fromEntries(items.entries())
}
