/** Opens an age or PGP message, binary or armoured, with files of private keys. Files of the other kind are passed over. */
import type { Decrypter } from 'age-encryption'
import type { Sensitive } from '../sensitive/index.ts'
import { textWithGaps } from '../text/index.ts'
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
  /** What `age-keygen` or `gpg --export-secret-keys` wrote. */
  readonly files: readonly string[]
  /** Called for a key file that has a passphrase. Undefined if nobody can give one. */
  readonly passphrase?: ((file: string) => Promise<Sensitive<string>>) | undefined
}

/**
 * Returns undefined when the message is for none of these keys.
 * @throws 'identity-unusable' for a key file, and 'encrypted-damaged' for the message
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
      if (bytes === undefined) throw unusable(`the passphrase does not open ${file}`)
    }
    try {
      for (const key of ageKeysIn(bytes)) decrypter.addIdentity(key)
    } catch {
      throw unusable(`${file} holds something other than private age keys`)
    }
  }
  return openAge(decrypter, message)
}

async function openAge(decrypter: Decrypter, bytes: Buffer): Promise<Buffer | undefined> {
  const { armor } = await import('age-encryption')
  try {
    const binary = headOf(bytes).startsWith(AGE_ARMOR) ? armor.decode(textWithGaps({ bytes })) : bytes
    return Buffer.from(await decrypter.decrypt(binary))
  } catch (error) {
    if (error instanceof Error && error.message.startsWith('no identity matched')) return undefined
    return damaged()
  }
}

async function decryptPgp(identities: Identities, bytes: Buffer): Promise<Buffer | undefined> {
  const { decrypt, decryptKey, readMessage } = await loadOpenPgp()
  const message = await (headOf(bytes).startsWith(PGP_ARMOR)
    ? readMessage({ armoredMessage: textWithGaps({ bytes }) })
    : readMessage({ binaryMessage: bytes })
  ).catch(damaged)
  for (const file of identities.files) {
    const content = readKeyBytes(file, 'identity-unusable')
    if (isAgeMessage(content) || ageKeysIn(content).length > 0) continue
    const keys = await pgpKeysIn(content, file, 'identity-unusable')
    const key = keys.find((one) => message.getEncryptionKeyIDs().some((id) => one.getKeys(id).length > 0))
    if (key === undefined) continue
    if (!key.isPrivate()) throw unusable(`${file} holds a public key, and decrypting needs the private one`)
    const decryptionKeys = key.isDecrypted()
      ? key
      : await decryptKey({ privateKey: key, passphrase: await passphraseOf(identities, file) }).catch(() => {
          throw unusable(`the passphrase does not open ${file}`)
        })
    const { data } = await decrypt({ message, decryptionKeys, format: 'binary' }).catch(damaged)
    return Buffer.from(data as Uint8Array)
  }
  return undefined
}

async function passphraseOf({ passphrase }: Identities, file: string): Promise<string> {
  if (passphrase === undefined) throw unusable(`${file} has a passphrase, and nobody can be asked for it`)
  return (await passphrase(file)).reveal()
}

function unusable(message: string): RecipientError {
  return new RecipientError('identity-unusable', message)
}

function damaged(): never {
  throw new RecipientError('encrypted-damaged', 'the file is cut off or altered, or neither age nor PGP encrypted it')
}
