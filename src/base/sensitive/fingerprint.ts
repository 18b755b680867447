/**
 * A fingerprint is the HMAC-SHA-256 of a JSON value. The HMAC key is generated for one comparison and then discarded.
 *
 * Two values have the same fingerprint if and only if they are equal as JSON. The order of object keys is ignored, and
 * `1` equals `1.0` but not `"1"`. A fingerprint is meaningless outside the run that generated the HMAC key, so a plan
 * can safely contain fingerprints instead of values.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { canonicalJson, type Json } from './exact-json.ts'
import { Sensitive } from './sensitive.ts'

/** 64 hexadecimal digits. Fingerprints from the same run can be compared with `===`. */
export type Fingerprint = string & { readonly __fingerprint: never }

export type FingerprintKey = Sensitive<Buffer>

/** Creates a random 32-byte key. Tests can pass their own bytes. */
export function fingerprintKey(bytes: Buffer = randomBytes(32)): FingerprintKey {
  return new Sensitive(bytes)
}

export function fingerprint(value: Sensitive<Json>, key: FingerprintKey): Fingerprint {
  return createHmac('sha256', key.reveal()).update(canonicalJson(value.reveal())).digest('hex') as Fingerprint
}
