/**
 * Encrypts with age or PGP public keys, and decrypts with the matching private key files. The output can also be
 * decrypted without Plenum, using `age -d` or `gpg -d`.
 *
 * Invariant: errors never include a key, a passphrase or any part of a message. The age and PGP libraries are loaded on
 * demand.
 */
export { decryptWith, type Identities } from './decrypt.ts'
export { encryptFor, kindOf, readRecipients, type Recipient } from './encrypt.ts'
export { newAgeKey } from './new-key.ts'
