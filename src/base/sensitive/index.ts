/**
 * Handling of secret values in memory. `Sensitive` prevents a value from being printed, fingerprints compare values
 * without exposing them, and `redactor` removes them from text.
 */
export { canonicalJson, exactNumberText, isSameJson, parseExactJson, withPlainNumbers } from './exact-json.ts'
export { type Fingerprint, type FingerprintKey, fingerprint, fingerprintKey } from './fingerprint.ts'
export type { Json } from './exact-json.ts'
export { redactor } from './redact.ts'
export { Sensitive, sensitive } from './sensitive.ts'
export { visible } from './visible.ts'
