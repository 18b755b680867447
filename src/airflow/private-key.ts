/** Finds out what kind of private key a text holds, and whether a passphrase opens it. */
import { createPrivateKey, type KeyObject } from 'node:crypto'

export interface PrivateKey {
  /** The PEM block, with regular line breaks. */
  readonly pem: string
  readonly format: 'pkcs8' | 'traditional' | 'openssh'
  readonly isEncrypted: boolean
  /** The decoded content, one character per byte. */
  readonly bytes: string
}

const BLOCK = /-----BEGIN ((?:(RSA|EC|DSA|ENCRYPTED|OPENSSH) )?PRIVATE KEY)-----((?:[^-]|-(?!-))*)-----END \1-----/
const HEADERS = /^\s*(Proc-Type: 4,ENCRYPTED)\s+(DEK-Info: \S+)/
const OPENSSH_MAGIC = 'openssh-key-v1\0'
/** A key's author chooses how long decryption takes. OpenSSL's default is 2,048 rounds. */
const MAX_ROUNDS = 1_000_000

/** Returns the first private key in a PEM text. */
export function privateKeyIn(text: string): PrivateKey | undefined {
  const [, label, kind, content = ''] = BLOCK.exec(text) ?? []
  const headers = HEADERS.exec(content)
  const body = content.slice(headers?.[0].length).replaceAll(/\s/g, '')
  const bytes = fromBase64(body)
  if (!bytes) return undefined
  const lines = [...(headers ? [headers[1], headers[2], ''] : []), ...(body.match(/.{1,64}/g) ?? [])]
  const pem = `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`
  if (kind === 'OPENSSH') {
    const cipher = opensshCipher(bytes)
    return cipher === undefined ? undefined : { pem, bytes, format: 'openssh', isEncrypted: cipher !== 'none' }
  }
  const format = kind === undefined || kind === 'ENCRYPTED' ? 'pkcs8' : 'traditional'
  return { pem, bytes, format, isEncrypted: kind === 'ENCRYPTED' || headers !== null }
}

/**
 * Loads a key. Returns `unknown` if the key cannot be tried: in OpenSSH's format,
 * or with a cipher that Node lacks or that would take too long.
 */
export function loadKey(key: PrivateKey, passphrase: string): KeyObject | 'failed' | 'unknown' {
  if (key.format === 'openssh' || (key.isEncrypted && !canDecrypt(key))) return 'unknown'
  try {
    return createPrivateKey({ key: key.pem, passphrase })
  } catch {
    return 'failed'
  }
}

/** Decodes base64 as Python does, which skips other characters and requires the padding. */
export function fromBase64(text: string): string | undefined {
  const digits = text.replaceAll(/[^A-Za-z\d+/=]/g, '')
  return digits.length % 4 === 0 && /^[^=]*={0,2}$/.test(digits) ? atob(digits) : undefined
}

/** Returns the cipher's name, or undefined if the key is incomplete. See PROTOCOL.key in OpenSSH. */
function opensshCipher(bytes: string): string | undefined {
  let at = OPENSSH_MAGIC.length
  const take = (length: number) => bytes.slice(at, (at += length))
  const field = () => take(numberIn(take(4)))
  // The cipher, the key derivation and its options, the number of keys, the public key and the private key.
  const [cipher] = [field(), field(), field(), take(4), field(), field()]
  return bytes.startsWith(OPENSSH_MAGIC) && at <= bytes.length ? cipher : undefined
}

function canDecrypt({ format, bytes, pem }: PrivateKey): boolean {
  if (format === 'traditional') return /DEK-Info: (?:AES|DES-EDE3)-/.test(pem)
  let rounds = 1
  // Visits each DER element: steps into a sequence, and over anything else.
  for (let at = 0; at + 1 < bytes.length;) {
    const [tag, size] = [bytes.charCodeAt(at), bytes.charCodeAt(at + 1)]
    const start = at + 2 + Math.max(0, size - 0x80)
    const end = start + (size < 0x80 ? size : numberIn(bytes.slice(at + 2, start)))
    const content = bytes.slice(start, end)
    if (tag === 0x06 && LEGACY_CIPHERS.has(btoa(content))) return false
    // scrypt has three factors.
    if (tag === 0x02) rounds *= Math.max(1, numberIn(content))
    at = tag === 0x30 ? start : end
  }
  return rounds <= MAX_ROUNDS
}

/** The OIDs, in base64, of ciphers that Python reads and Node does not: MD5 with DES, SHA-1 with RC4 or RC2, and RC2. */
const LEGACY_CIPHERS: ReadonlySet<string> = new Set([
  'KoZIhvcNAQUD',
  'KoZIhvcNAQwBAQ==',
  'KoZIhvcNAQwBBg==',
  'KoZIhvcNAwI=',
])

function numberIn(bytes: string): number {
  return bytes.split('').reduce((sum, byte) => sum * 256 + byte.charCodeAt(0), 0)
}
