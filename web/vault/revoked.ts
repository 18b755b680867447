/**
 * Checks values against the digests that `plenum revoke` stores. The record format is described in
 * `core/replaced/revoked.ts`.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { canonicalJson, type Json } from '../../src/base/sensitive/index.ts'
import { REVOKED_KINDS, revokedFolder } from '../../src/hub/layout.ts'
import type { Fields } from '../model/fields.ts'
import type { EntrySnapshot } from './catalogs.ts'
import { MAX_PARALLEL_REQUESTS, kv, readValues } from './kv.ts'
import { expecting } from './request.ts'
import { list, readOwnCapabilities } from './session.ts'
import { hubIn } from './site.ts'

export interface Revoked {
  readonly fields: readonly string[]
  /** False if the list of revoked values for the entry's project could not be read. */
  readonly isChecked: boolean
}

/**
 * Finds the fields whose values were revoked. The fields in `secrets` are also compared with the revoked values of all
 * other entries. This catches a revoked value even after its entry was renamed.
 */
export async function findRevoked(
  { env, entry }: EntrySnapshot,
  values: Fields,
  secrets: readonly string[],
): Promise<Revoked> {
  const hub = { name: hubIn(env).hub }
  const own = `${revokedFolder(hub, entry.kind === 'secret' ? 'secrets' : 'airflow')}/${entry.catalog?.vaultName ?? '_'}`
  if (!(await readOwnCapabilities(env, [kv('data', own)]))('read', kv('data', own)))
    return { fields: [], isChecked: false }
  const paths = new Set([own])
  for (const folder of REVOKED_KINDS.map((kind) => revokedFolder(hub, kind)))
    for (const name of (await list(env, kv('metadata', folder)).catch(expecting('denied'))) ?? [])
      paths.add(`${folder}/${name}`)
  const fields = new Set<string>()
  let isChecked = true
  await mapBounded([...paths], MAX_PARALLEL_REQUESTS, async (path) => {
    const record = await readValues(env, path).catch(expecting('absent', 'denied'))
    if (record === undefined) return
    const { format, key, entries } = record
    if (format !== 1 || typeof key !== 'string' || !/^[A-Za-z0-9+/]{43}=$/.test(key) || !entries) {
      isChecked = false
      return
    }
    for (const [name, value] of values) {
      const digest = await digestOf(value, key)
      const had = Object.entries(entries).filter(([, digests]) => Array.isArray(digests) && digests.includes(digest))
      if (had.some(([address]) => secrets.includes(name) || address === `${entry.kind}:${entry.id}`)) fields.add(name)
    }
  })
  return { fields: [...fields], isChecked }
}

async function digestOf(value: Json, base64: string): Promise<string> {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
  const key = await crypto.subtle.importKey('raw', bytes, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  const signature = await crypto.subtle.sign('HMAC', key, new TextEncoder().encode(canonicalJson(value)))
  return Array.from(new Uint8Array(signature, 0, 16), (byte) => byte.toString(16).padStart(2, '0')).join('')
}
