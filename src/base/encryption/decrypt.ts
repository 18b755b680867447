/**
 * Decrypts an age or PGP message, binary or armoured, using private key files. PGP key files are skipped for an age
 * message, and vice versa.
 */
import type { Decrypter } from 'age-encryption'
import type { Sensitive } from '../sensitive/index.ts'
import { decodeLossy } from '../text/index.ts'
import {
  AGE_ARMOR,
  ageKeysIn,
  headOf,
  isAgeMessage,
  loadOpenPgp,
  PGP_ARMOR,
  pgpKeysIn,
  readKeyBytes,
  RecipientError,
} from './key-file.ts'

export interface Identities {
  /** Paths of private key files, as written by `age-keygen` or `gpg --export-secret-keys`. */
  readonly files: readonly string[]
  /** Returns the passphrase for a protected key file. Undefined if the user cannot be prompted. */
  readonly passphrase?: ((file: string) => Promise<Sensitive<string>>) | undefined
}

/**
 * Decrypts a message. Returns undefined if none of the keys is a recipient of the message.
 * @throws 'identity-unusable' if a key file cannot be used, or 'encrypted-damaged' if the message is corrupt
 */
export function decryptWith(identities: Identities, message: Buffer): Promise<Buffer | undefined> {
  return isAgeMessage(message) ? decryptAge(identities, message) : decryptPgp(identities, message)
}

async function decryptAge(identities: Identities, message: Buffer): Promise<Buffer | undefined> {
  const age = await import('age-encryption')
  const decrypter = new age.Decrypter()
  for (const file of identities.files) {
    let bytes: Buffer | undefined = readKeyBytes(file, 'identity-unusable')
    if (isAgeMessage(bytes)) {
      const unlocker = new age.Decrypter()
      unlocker.addPassphrase(await passphraseOf(identities, file))
      bytes = await openAge(unlocker, bytes)
      if (bytes === undefined) throw unusable(`incorrect passphrase for ${file}`)
    }
    try {
      for (const key of ageKeysIn(bytes)) decrypter.addIdentity(key)
    } catch {
      throw unusable(`${file} contains an invalid age private key`)
    }
  }
  return openAge(decrypter, message)
}

async function openAge(decrypter: Decrypter, bytes: Buffer): Promise<Buffer | undefined> {
  const { armor } = await import('age-encryption')
  try {
    const binary = headOf(bytes).startsWith(AGE_ARMOR) ? armor.decode(decodeLossy({ bytes })) : bytes
    return Buffer.from(await decrypter.decrypt(binary))
  } catch (error) {
    if (error instanceof Error && error.message.startsWith('no identity matched')) return undefined
    return damaged()
  }
}

async function decryptPgp(identities: Identities, bytes: Buffer): Promise<Buffer | undefined> {
  const { decrypt, decryptKey, readMessage } = await loadOpenPgp()
  const message = await (headOf(bytes).startsWith(PGP_ARMOR)
    ? readMessage({ armoredMessage: decodeLossy({ bytes }) })
    : readMessage({ binaryMessage: bytes })
  ).catch(damaged)
  for (const file of identities.files) {
    const content = readKeyBytes(file, 'identity-unusable')
    if (isAgeMessage(content) || ageKeysIn(content).length > 0) continue
    const keys = await pgpKeysIn(content, file, 'identity-unusable')
    const key = keys.find((one) => message.getEncryptionKeyIDs().some((id) => one.getKeys(id).length > 0))
    if (key === undefined) continue
    if (!key.isPrivate()) throw unusable(`${file} contains a public key, but decryption requires the private key`)
    const decryptionKeys = key.isDecrypted()
      ? key
      : await decryptKey({ privateKey: key, passphrase: await passphraseOf(identities, file) }).catch(() => {
          throw unusable(`incorrect passphrase for ${file}`)
        })
    const { data } = await decrypt({ message, decryptionKeys, format: 'binary' }).catch(damaged)
    return Buffer.from(data as Uint8Array)
  }
  return undefined
}

async function passphraseOf({ passphrase }: Identities, file: string): Promise<string> {
  if (passphrase === undefined)
    throw unusable(`${file} is protected by a passphrase, but Plenum cannot prompt for input in this session`)
  return (await passphrase(file)).reveal()
}

function unusable(message: string): RecipientError {
  return new RecipientError('identity-unusable', message)
}

function damaged(): never {
  throw new RecipientError('encrypted-damaged', 'the file is truncated, was modified, or is not an age or PGP message')
}
