/**
 * The on-disk format of the agent's cache: a format header, a nonce, a tag, and JSON encrypted with AES-256-GCM. Entry
 * names are encrypted too.
 *
 * The age of a cached response is measured with the time since boot. That clock cannot be adjusted and keeps counting
 * during sleep. The wall clock is used only if the machine has rebooted since the cache was saved.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { CachedResponse } from './cache.ts'

export interface Moment {
  /** The boot ID. Empty if the operating system does not provide one. */
  readonly boot: string
  readonly sinceBootMs: number
  readonly unixMs: number
}

interface Stored {
  readonly at: Moment
  readonly kept: readonly (Omit<CachedResponse, 'text'> & { readonly text: string })[]
}

const HEAD = Buffer.from('plenum-agent-store 1\n')
const TAG_AT = HEAD.length + 12
const TEXT_AT = TAG_AT + 16

/**
 * Derives the cache's encryption key. `bound` identifies the machine, Vault and role, so the key works only for that
 * combination.
 */
export function storeKey(secret: Sensitive<string>, bound: readonly string[]): Buffer {
  return Buffer.from(hkdfSync('sha256', secret.reveal(), JSON.stringify(bound), HEAD, 32))
}

export function sealStore(kept: readonly CachedResponse[], key: Buffer, at: Moment): Buffer {
  const stored: Stored = { at, kept: kept.map((one) => ({ ...one, text: one.text.reveal() })) }
  const nonce = randomBytes(TAG_AT - HEAD.length)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const sealed = [cipher.update(JSON.stringify(stored)), cipher.final()]
  return Buffer.concat([HEAD, nonce, cipher.getAuthTag(), ...sealed])
}

/**
 * Decrypts the cache, and converts its timestamps to the current clock. Returns a string with the reason if the cache
 * is unusable.
 */
export function openStore(bytes: Buffer, key: Buffer, now: Moment): CachedResponse[] | string {
  if (!bytes.subarray(0, HEAD.length).equals(HEAD)) return 'has a format that this version of Plenum does not support'
  let stored: Stored
  try {
    const cipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(HEAD.length, TAG_AT), { authTagLength: 16 })
    cipher.setAuthTag(bytes.subarray(TAG_AT, TEXT_AT))
    stored = JSON.parse(Buffer.concat([cipher.update(bytes.subarray(TEXT_AT)), cipher.final()]).toString()) as Stored
  } catch {
    return 'is damaged, or belongs to another machine, user, role or Vault'
  }
  const { at, kept } = stored
  const isSameBoot = now.boot !== '' && now.boot === at.boot && now.sinceBootMs >= at.sinceBootMs
  if (!isSameBoot && now.unixMs < at.unixMs) return 'has a timestamp in the future, so its age is unknown'
  const shift = isSameBoot ? 0 : now.sinceBootMs - at.sinceBootMs - (now.unixMs - at.unixMs)
  return kept.map((one) => ({
    ...one,
    text: sensitive(one.text),
    confirmedAt: one.confirmedAt + shift,
    wantedAt: one.wantedAt + shift,
  }))
}
