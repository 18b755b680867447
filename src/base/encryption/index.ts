/**
 * Encrypts for age or PGP public keys, and decrypts with the matching key files. Plenum is not needed to read the
 * output, because `age -d` or `gpg -d` can decrypt it.
 *
 * Invariant: errors never include a key, a passphrase or any part of a message. The age and PGP libraries are loaded on
 * demand.
 */
export { decryptWith, type Identities } from './decrypt.ts'
export { encryptFor, kindOf, readRecipients, type Recipient } from './encrypt.ts'
