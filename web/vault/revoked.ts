/**
 * Checks values against the digests that `plenum revoke` stores. The record format is described in
 * `core/replaced/revoked.ts`.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { canonicalJson, type Json } from '../../src/base/sensitive/index.ts'
import { isBarred } from '../../src/core/replaced/secrets.ts'
import { REVOKED_KINDS, revokedFolder } from '../../src/hub/layout.ts'
import { fieldsOf } from '../../src/hub/stored-fields.ts'
import type { RevocationCheck, RevokedField, SecretData } from '../../src/vault/kv-mount.ts'
import type { EntrySnapshot } from './catalogs.ts'
import { MAX_PARALLEL_REQUESTS, kv, readValues } from './kv.ts'
import { expecting } from './request.ts'
import { list, readOwnCapabilities } from './session.ts'
import { hubIn } from './site.ts'

interface RevokedRecord {
  readonly key: string
  readonly entries: readonly (readonly [of: string, digests: Json])[]
}

/** Lets `core/store` refuse a revoked value for this entry. */
export function revocationCheck(seen: EntrySnapshot): RevocationCheck {
  return {
    async finderFor() {
      const records = await readRecords(seen)
      return records.length === 0 ? undefined : (data) => findRevoked(seen, records, data)
    },
    refusal(_, fields) {
      const what =
        fields.length === 0
          ? 'version'
          : `value of ${fields
              .map(({ field }) => field)
              .sort()
              .join(', ')}`
      return new Error(`This ${what} was revoked. Enter a new value.`)
    },
  }
}

async function readRecords({ env, entry }: EntrySnapshot): Promise<RevokedRecord[]> {
  const hub = { name: hubIn(env).hub }
  const own = `${revokedFolder(hub, entry.kind === 'secret' ? 'secrets' : 'airflow')}/${entry.catalog?.vaultName ?? '_'}`
  const folders = REVOKED_KINDS.map((kind) => revokedFolder(hub, kind))
  const may = await readOwnCapabilities(env, [kv('data', own), ...folders.map((one) => kv('metadata', `${one}/`))])
  const paths = new Set(may('read', kv('data', own)) ? [own] : [])
  for (const folder of folders.filter((one) => may('list', kv('metadata', `${one}/`))))
    for (const name of await list(env, kv('metadata', folder))) paths.add(`${folder}/${name}`)
  const records = await mapBounded([...paths], MAX_PARALLEL_REQUESTS, async (path) => {
    const record = await readValues(env, path).catch(expecting('absent', 'denied'))
    if (record === undefined) return []
    const { format, key, entries } = record
    if (format !== 1 || typeof key !== 'string' || !/^[A-Za-z0-9+/]{43}=$/.test(key) || !entries)
      throw new Error(`Cannot check for revoked values: ${path} is damaged, or needs a newer version of Plenum.`)
    return [{ key, entries: Object.entries(entries) }]
  })
  return records.flat()
}

async function findRevoked(
  { entry }: EntrySnapshot,
  records: readonly RevokedRecord[],
  data: SecretData,
): Promise<RevokedField[]> {
  const fields = fieldsOf(entry, data)
  const found: RevokedField[] = []
  for (const { key, entries } of records)
    for (const [field, value] of fields) {
      const digest = await digestOf(value.reveal(), key)
      for (const [of, digests] of entries)
        if (Array.isArray(digests) && digests.includes(digest) && isBarred(entry, fields, field, of))
          found.push({ field, of, digest })
    }
  return found
}

async function digestOf(value: Json, base64: string): Promise<string> {
  const bytes = Uint8Array.fromBase64(base64)
  const key = await crypto.subtle.importKey('raw', bytes, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  const signature = await crypto.subtle.sign('HMAC', key, new TextEncoder().encode(canonicalJson(value)))
  return new Uint8Array(signature, 0, 16).toHex()
}
