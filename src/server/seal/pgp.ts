/**
 * Encrypts key shares and root tokens with PGP, so that only the holder of the PGP private key can decrypt them.
 *
 * Invariant: every recipient has exactly one public key. Expired, revoked and signing-only keys are rejected during
 * parsing. The plaintext is passed as bytes and zeroed after use. Error messages never include a key.
 *
 * The OpenPGP implementation is the optional `openpgp` package (LGPL), which is loaded on first use. Its internal
 * copies of the plaintext cannot be zeroed.
 *
 * Private keys and decryption are not supported.
 */
import { invalidRequest } from '../logical/index.ts'

export interface PgpRecipient {
  /** The fingerprint of the primary key, in lower-case hexadecimal. */
  readonly fingerprint: string
  /**
   * Encrypts `plain` into a binary OpenPGP message, then zeroes `plain`.
   * @throws {LogicalError} 400 if the key has expired since it was read
   */
  encrypt(plain: Buffer): Promise<Buffer>
}

export interface PgpReadingOptions {
  /** Unix milliseconds. */
  readonly now: () => number
  /** A prefix for error messages about invalid keys. Default: none. */
  readonly prefix?: string
  /**
   * Loads the `openpgp` package.
   * @throws if the package is not installed
   */
  readonly load?: () => Promise<OpenPgp>
}

/** The parts of the `openpgp` package that this file uses. */
export interface OpenPgp {
  readKeys(
    options: { readonly binaryKeys: Uint8Array } | { readonly armoredKeys: string },
  ): Promise<readonly OpenPgpKey[]>
  encryptBytes(plain: Buffer, key: OpenPgpKey, date: Date): Promise<Uint8Array>
}

interface OpenPgpKey {
  isPrivate(): boolean
  getFingerprint(): string
  /** Rejects if neither the primary key nor a subkey can encrypt at `date`. */
  getEncryptionKey(keyId: undefined, date: Date): Promise<unknown>
}

/** The maximum key length, in characters. Even a key with hundreds of signatures is shorter. */
const MAX_KEY_LENGTH = 1024 * 1024
const ARMOR = /^\s*-----BEGIN PGP /
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

/**
 * Parses PGP public keys and returns one recipient per key, in order. A key can be ASCII-armoured or base64-encoded.
 * The Vault CLI sends base64.
 * @throws {LogicalError} 400 if a string is not a usable public key, or if `openpgp` is not installed
 */
export async function readPgpKeys(
  texts: readonly string[],
  { now, prefix = '', load = loadOpenPgp }: PgpReadingOptions,
): Promise<readonly PgpRecipient[]> {
  if (texts.length === 0) return []
  const openPgp = await requireOpenPgp(load)
  const recipients: PgpRecipient[] = []
  for (const [at, text] of texts.entries()) {
    const which = texts.length === 1 ? 'the key' : `key ${at + 1} of ${texts.length}`
    // The same key may be given for several shares.
    const key = await readKey(text, { which, prefix, openPgp, date: new Date(now()) })
    recipients.push({
      fingerprint: key.getFingerprint(),
      async encrypt(plain) {
        try {
          return Buffer.from(await openPgp.encryptBytes(plain, key, new Date(now())))
        } catch (cause) {
          throw refusal('error encrypting with the given PGP key', which, 'can no longer be used for encryption', cause)
        } finally {
          plain.fill(0)
        }
      },
    })
  }
  return recipients
}

/** Returns the hex encoding of the bytes as a Buffer. Vault encrypts shares in this form. */
export function hexDigits(bytes: Uint8Array): Buffer {
  const digits = Buffer.alloc(bytes.length * 2)
  for (const [at, byte] of bytes.entries()) {
    digits[at * 2] = hexDigit(byte >> 4)
    digits[at * 2 + 1] = hexDigit(byte & 0x0f)
  }
  return digits
}

/** Hex-encodes each share and encrypts it for its recipient, as Vault does. Zeroes the shares. */
export async function encryptShares(
  shares: readonly Buffer[],
  recipients: readonly PgpRecipient[],
): Promise<readonly Buffer[]> {
  try {
    if (shares.length !== recipients.length)
      throw new Error('the number of PGP keys does not match the number of shares')
    return await Promise.all(
      recipients.map((recipient, at) => recipient.encrypt(hexDigits(shares[at] ?? Buffer.alloc(0)))),
    )
  } finally {
    for (const share of shares) share.fill(0)
  }
}

interface PgpKeyContext {
  /** How error messages refer to this key. */
  readonly which: string
  readonly prefix: string
  readonly openPgp: OpenPgp
  readonly date: Date
}

async function readKey(text: string, { which, prefix, openPgp, date }: PgpKeyContext): Promise<OpenPgpKey> {
  const decoding = `${prefix}error decoding given PGP key`
  const parsing = `${prefix}error parsing given PGP key`
  if (text.length > MAX_KEY_LENGTH) throw refusal(decoding, which, `is longer than ${MAX_KEY_LENGTH} characters`)
  const armored = ARMOR.test(text)
  const base64 = armored ? '' : text.replaceAll(/\s/g, '')
  if (!armored && (base64 === '' || !BASE64.test(base64)))
    throw refusal(decoding, which, 'is neither a base64-encoded nor an ASCII-armoured public key')
  let keys: readonly OpenPgpKey[]
  try {
    keys = await openPgp.readKeys(armored ? { armoredKeys: text } : { binaryKeys: Buffer.from(base64, 'base64') })
  } catch (cause) {
    throw refusal(parsing, which, 'does not contain an OpenPGP public key', cause)
  }
  const [key, another] = keys
  if (key === undefined) throw refusal(parsing, which, 'does not contain an OpenPGP public key')
  if (another !== undefined) throw refusal(parsing, which, 'contains multiple keys: export a single key')
  if (key.isPrivate())
    throw refusal(parsing, which, 'is a private key: pass the public key instead, and keep the private key secret')
  try {
    await key.getEncryptionKey(undefined, date)
  } catch (cause) {
    throw refusal(parsing, which, 'cannot be used for encryption: it is expired, revoked or signing-only', cause)
  }
  return key
}

async function requireOpenPgp(load: () => Promise<OpenPgp>): Promise<OpenPgp> {
  try {
    return await load()
  } catch (cause) {
    throw invalidRequest(
      'PGP encryption requires the optional npm package openpgp 6, which is not installed: run `npm install openpgp@6` where the server is installed, restart the server and try again',
      { cause },
    )
  }
}

async function loadOpenPgp(): Promise<OpenPgp> {
  const { createMessage, encrypt, readKeys } = await import('openpgp')
  type Key = Awaited<ReturnType<typeof readKeys>>[number]
  return {
    readKeys: (options) => ('armoredKeys' in options ? readKeys(options) : readKeys(options)),
    async encryptBytes(plain, key, date) {
      const message = await createMessage({ binary: plain, date })
      return encrypt({ message, encryptionKeys: key as Key, date, format: 'binary' })
    },
  }
}

function refusal(what: string, which: string, reason: string, cause?: unknown): Error {
  return invalidRequest(`${what}: ${which} ${reason}`, cause === undefined ? undefined : { cause })
}

function hexDigit(value: number): number {
  return value < 10 ? 0x30 + value : 0x61 + value - 10
}
