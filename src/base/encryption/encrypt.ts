/** Reads public keys and encrypts for them. A key that cannot take a message is refused when it is read. */
import type { Key } from 'openpgp'
import { ageKeysIn, loadOpenPgp, pgpKeysIn, readKeyBytes, RecipientError } from './key-file.ts'

/** `id` may be shown: it is age's public key, or the fingerprint of a PGP key. */
export type Recipient =
  | { readonly kind: 'age'; readonly id: string }
  | { readonly kind: 'pgp'; readonly id: string; readonly key: Key }

/** `given` is `age1…`, a file with such lines, or a file of public PGP keys. Returns at least one recipient. */
export async function readRecipients(given: string): Promise<Recipient[]> {
  if (isAgeRecipient(given)) return [await ageRecipient(given, given)]
  const bytes = readKeyBytes(given, 'recipient-unusable')
  const lines = ageKeysIn(bytes)
  if (lines.length > 0) return Promise.all(lines.map((line, at) => ageRecipient(line, `key ${at + 1} of ${given}`)))
  const keys = await pgpKeysIn(bytes, given, 'recipient-unusable')
  return Promise.all(keys.map((key) => pgpRecipient(key, given)))
}

/** Any other recipient is the path of a file. */
export function isAgeRecipient(given: string): boolean {
  return /^age1[a-z0-9]+$/.test(given)
}

/** @throws unless all are of one kind, because a message is either age's or PGP's */
export function kindOf(recipients: readonly Recipient[]): Recipient['kind'] {
  const [kind, another] = new Set(recipients.map((one) => one.kind))
  if (kind === undefined) throw unusable('there is no recipient to encrypt for')
  if (another !== undefined) throw unusable('one file cannot be encrypted for both age and PGP keys')
  return kind
}

/** Each of the recipients can open the result alone. With `armor` it is ASCII text. */
export async function encryptFor(
  recipients: readonly Recipient[],
  plain: Uint8Array,
  { armor = false }: { readonly armor?: boolean } = {},
): Promise<Buffer> {
  if (kindOf(recipients) === 'age') {
    const age = await import('age-encryption')
    const encrypter = new age.Encrypter()
    for (const { id } of recipients) encrypter.addRecipient(id)
    const encrypted = await encrypter.encrypt(plain)
    return armor ? Buffer.from(age.armor.encode(encrypted)) : Buffer.from(encrypted)
  }
  const { createMessage, encrypt } = await loadOpenPgp()
  const encryptionKeys = recipients.flatMap((one) => (one.kind === 'pgp' ? [one.key] : []))
  const message = await createMessage({ binary: plain })
  if (armor) return Buffer.from(await encrypt({ message, encryptionKeys }))
  return Buffer.from(await encrypt({ message, encryptionKeys, format: 'binary' }))
}

async function ageRecipient(id: string, where: string): Promise<Recipient> {
  if (id.startsWith('AGE-')) throw unusable(`${where} is a private key; \`age-keygen -y\` prints its public one`)
  const { Encrypter } = await import('age-encryption')
  try {
    new Encrypter().addRecipient(id)
  } catch {
    throw unusable(`${where} is not a public age key: it is mistyped, or belongs to SSH or a plugin`)
  }
  return { kind: 'age', id }
}

async function pgpRecipient(key: Key, file: string): Promise<Recipient> {
  const id = key.getFingerprint()
  const isPrivate: boolean = key.isPrivate()
  if (isPrivate) throw unusable(`${file} holds a private key; \`gpg --export\` prints its public one`)
  try {
    await key.getEncryptionKey()
  } catch {
    throw unusable(`the key ${id} of ${file} has expired, is revoked, or is for signatures only`)
  }
  return { kind: 'pgp', id, key }
}

function unusable(message: string): RecipientError {
  return new RecipientError('recipient-unusable', message)
}
