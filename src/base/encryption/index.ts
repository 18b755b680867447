/**
 * Encrypts for age or PGP public keys, and decrypts with the matching key files. The output can be decrypted with `age
 * -d` or `gpg -d`, so Plenum is not needed to read it.
 *
 * Invariant: errors never include a key, a passphrase or any part of a message. The age and PGP libraries are loaded on
 * demand.
 */
export { decryptWith, type Identities } from './decrypt.ts'
export { encryptFor, kindOf, readRecipients, type Recipient } from './encrypt.ts'
