/**
 * Encrypts for the holders of age or PGP keys, and decrypts with their key files. `age -d` and `gpg -d` open what comes
 * out, so nobody needs Plenum to get at it.
 *
 * Invariant: no error repeats a key, a passphrase or a part of a message. The two libraries load when they are needed.
 */
export { decryptWith, type Identities } from './decrypt.ts'
export { encryptFor, kindOf, readRecipients, type Recipient } from './encrypt.ts'
