/** Compares an entry between environments. Values become digests at once, under a key that is made for this and forgotten. */
import { exactJsonText } from '../../src/base/sensitive/index.ts'
import { changesBetween, type Fields, fieldsOf } from '../model/fields.ts'
import type { Seen } from './catalogs.ts'
import { readValues } from './kv.ts'

/** Returns the names of the fields that differ. */
export async function differences(one: Seen, other: Seen): Promise<string[]> {
  const key = await crypto.subtle.generateKey({ name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  const digests = async ({ env, entry, history }: Seen): Promise<Fields> => {
    const pairs = Array.from(fieldsOf(await readValues(env, entry.path, history?.number)), async ([name, value]) => {
      const digest = await crypto.subtle.sign('HMAC', key, new TextEncoder().encode(exactJsonText(value)))
      return [name, new Uint8Array(digest).join()] as const
    })
    return new Map(await Promise.all(pairs))
  }
  return [...changesBetween(await digests(one), await digests(other)).keys()]
}
