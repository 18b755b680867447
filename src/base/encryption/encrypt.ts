/**
 * Reads recipients' public keys and encrypts messages with them. Keys are validated as they are read, so an unusable
 * key fails before any encryption starts.
 */
import type { Key } from 'openpgp'
import { ageKeysIn, loadOpenPgp, pgpKeysIn, readKeyBytes, RecipientError } from './key-file.ts'

/**
 * The public key of someone who may decrypt a message. `id` is the age public key or the PGP fingerprint, and is safe
 * to display.
 */
export type Recipient =
  { readonly kind: 'age'; readonly id: string } | { readonly kind: 'pgp'; readonly id: string; readonly key: Key }

/**
 * Reads the recipients from `given`: an age public key (`age1…`), a file of such keys, or a file of public PGP keys.
 * Returns at least one recipient.
 */
export async function readRecipients(given: string): Promise<Recipient[]> {
  if (isAgeRecipient(given)) return [await ageRecipient(given, given)]
  const bytes = readKeyBytes(given, 'recipient-unusable')
  const lines = ageKeysIn(bytes)
  if (lines.length > 0) return Promise.all(lines.map((line, at) => ageRecipient(line, `key ${at + 1} of ${given}`)))
  const keys = await pgpKeysIn(bytes, given, 'recipient-unusable')
  return Promise.all(keys.map((key) => pgpRecipient(key, given)))
}

/** Checks whether `given` is an age public key. Any other recipient is treated as a file path. */
export function isAgeRecipient(given: string): boolean {
  return /^age1[a-z0-9]+$/.test(given)
}

/**
 * Returns the kind of key that all the recipients have: age or PGP. One message cannot use both formats.
 * @throws if the list is empty, or mixes age and PGP keys, or post-quantum and other age keys
 */
export function kindOf(recipients: readonly Recipient[]): Recipient['kind'] {
  const [kind, another] = new Set(recipients.map((one) => one.kind))
  if (kind === undefined) throw unusable('no recipient to encrypt for')
  if (another !== undefined) throw unusable('cannot encrypt one file for both age and PGP keys')
  if (new Set(recipients.map(({ id }) => /^age1(?:tag)?pq1/.test(id))).size > 1)
    throw unusable('cannot encrypt one file for both post-quantum (age1pq1…) and other age keys')
  return kind
}

/** Encrypts `plain` so that any one of the recipients can decrypt it. With `armor`, the result is ASCII text. */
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
  if (id.startsWith('AGE-'))
    throw unusable(
      `${where} is a private key; pass its public key (age1…), which is usually in a comment in the same file`,
    )
  const { Encrypter } = await import('age-encryption')
  try {
    new Encrypter().addRecipient(id)
  } catch {
    throw unusable(`${where} is not a valid age public key: it is mistyped, or is an unsupported SSH or plugin key`)
  }
  return { kind: 'age', id }
}

async function pgpRecipient(key: Key, file: string): Promise<Recipient> {
  const id = key.getFingerprint()
  const isPrivate: boolean = key.isPrivate()
  if (isPrivate) throw unusable(`${file} contains a private key; run \`gpg --export\` to get the public key`)
  try {
    await key.getEncryptionKey()
  } catch {
    throw unusable(`key ${id} in ${file} has expired, was revoked, or can only be used for signing`)
  }
  return { kind: 'pgp', id, key }
}

function unusable(message: string): RecipientError {
  return new RecipientError('recipient-unusable', message)
}
