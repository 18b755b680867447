/**
 * The agent's answers at rest: a line that names the format, a nonce, a tag, and JSON under AES-256-GCM, names included.
 *
 * Ages count on the time since boot, which nobody sets and which goes on during sleep. Only across a reboot does the
 * wall clock say how much time has passed.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Kept } from './cache.ts'

export interface Moment {
  /** Empty where the system does not name its boots. */
  readonly boot: string
  readonly sinceBootMs: number
  readonly unixMs: number
}

interface Stored {
  readonly at: Moment
  readonly kept: readonly (Omit<Kept, 'text'> & { readonly text: string })[]
}

const HEAD = Buffer.from('plenum-agent-store 1\n')
const TAG_AT = HEAD.length + 12
const TEXT_AT = TAG_AT + 16

/** `bound` names the machine, the Vault and the role. The key fits no others. */
export function storeKey(secret: Sensitive<string>, bound: readonly string[]): Buffer {
  return Buffer.from(hkdfSync('sha256', secret.reveal(), JSON.stringify(bound), HEAD, 32))
}

export function sealStore(kept: readonly Kept[], key: Buffer, at: Moment): Buffer {
  const stored: Stored = { at, kept: kept.map((one) => ({ ...one, text: one.text.reveal() })) }
  const nonce = randomBytes(TAG_AT - HEAD.length)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const sealed = [cipher.update(JSON.stringify(stored)), cipher.final()]
  return Buffer.concat([HEAD, nonce, cipher.getAuthTag(), ...sealed])
}

/** The answers with their times on the present clock, or why they cannot be used. */
export function openStore(bytes: Buffer, key: Buffer, now: Moment): Kept[] | string {
  if (!bytes.subarray(0, HEAD.length).equals(HEAD)) return 'has a format that this version does not know'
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
  if (!isSameBoot && now.unixMs < at.unixMs) return 'was written later than the clock says now, so its age is unknown'
  const shift = isSameBoot ? 0 : now.sinceBootMs - at.sinceBootMs - (now.unixMs - at.unixMs)
  return kept.map((one) => ({
    ...one,
    text: sensitive(one.text),
    confirmedAt: one.confirmedAt + shift,
    wantedAt: one.wantedAt + shift,
  }))
}
