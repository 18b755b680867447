/**
 * Encrypts every path segment, so that the store reveals how many entries exist but not their names.
 *
 *     sys/policy/admin   ->   entries/<sys>/<policy>/<admin>
 *
 *     <segment>  =  base64url( IV, 16 | AES-256-CTR(name key, IV, segment) )
 *     IV         =  the first 16 bytes of HMAC-SHA-256(name MAC key, path up to and including the segment)
 *
 * Encryption is deterministic, so a path can be looked up again. The same name in a different folder encrypts
 * differently. Decryption verifies a name against its folder, so an altered or moved name causes an error.
 *
 * Visible on disk: the number of entries in a folder, and the length and depth of each name. The barrier cannot detect
 * that a name or an entry was deleted.
 */
import { type Cipheriv, createCipheriv, timingSafeEqual } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { HmacKey } from '../../base/sensitive/hmac.ts'
import { corrupt } from './errors.ts'
import type { Keyring } from './keyring.ts'

const ROOT = 'entries'
const IV_BYTES = 16
/**
 * Each cache of path names keeps at least this many recent names, and at most twice as many. An exact LRU cache was too
 * slow: it took a sixth of the server's time when many entries were each used once.
 */
const NAME_CACHE_SIZE = 8192
/** Maximum length of a cached path, in characters. Longer paths are rare and are encrypted on every use. */
const MAX_CACHED_PATH_LENGTH = 256

export class Names {
  readonly #macKey: HmacKey
  /** One block cipher shared by all names, because creating a cipher takes longer than encrypting a name. */
  readonly #blocks: Cipheriv
  /** Maps plaintext paths to storage keys. Neither has a trailing slash. */
  readonly #stored = newCache()
  /** Maps storage keys to the last segment of the plaintext path. Used for listing. */
  readonly #clear = newCache()

  constructor({ nameMacKey, nameKey }: Keyring) {
    this.#macKey = new HmacKey(nameMacKey)
    this.#blocks = createCipheriv('aes-256-ecb', nameKey, null).setAutoPadding(false)
  }

  /** Returns the storage key for a plaintext path. */
  storedKey(path: string): string {
    const known = this.#stored.get(path)
    if (known !== undefined) return known
    const slash = path.lastIndexOf('/')
    const folder = slash === -1 ? ROOT : this.storedKey(path.slice(0, slash))
    const name = path.slice(slash + 1)
    const stored = `${folder}/${this.#encrypt(path, name)}`
    if (path.length <= MAX_CACHED_PATH_LENGTH) this.#stored.set(path, stored)
    return stored
  }

  /** Returns the storage prefix for a plaintext prefix. */
  storedPrefix(prefix: string): string {
    return prefix === '' ? `${ROOT}/` : `${this.storedKey(prefix.slice(0, -1))}/`
  }

  /**
   * Decrypts one page of a listing. `before` is the number of names on earlier pages. Only the first `NAME_CACHE_SIZE` names
   * are cached, so that a long listing does not evict everything else.
   * @throws {BarrierError} `barrier-corrupt` if a name does not belong under this prefix.
   */
  clearNames(prefix: string, storedPrefix: string, names: readonly string[], before: number): string[] {
    return names.map((name, index) => this.#clearName(prefix, storedPrefix, name, before + index < NAME_CACHE_SIZE))
  }

  /** Clears the caches and erases the copies of both keys. The object is unusable afterwards. */
  wipe(): void {
    this.#macKey.wipe()
    this.#blocks.final()
    this.#stored.clear()
    this.#clear.clear()
  }

  #clearName(prefix: string, storedPrefix: string, name: string, remember: boolean): string {
    const isFolder = name.endsWith('/')
    const segment = isFolder ? name.slice(0, -1) : name
    const stored = storedPrefix + segment
    const clear = this.#clear.get(stored) ?? this.#decrypt(prefix, segment)
    if (remember && stored.length <= 2 * MAX_CACHED_PATH_LENGTH) this.#clear.set(stored, clear)
    return isFolder ? `${clear}/` : clear
  }

  #encrypt(path: string, name: string): string {
    const bytes = Buffer.allocUnsafe(IV_BYTES + Buffer.byteLength(name))
    bytes.write(this.#iv(path), 'binary')
    bytes.write(name, IV_BYTES)
    return this.#mask(bytes).toString('base64url')
  }

  #decrypt(prefix: string, segment: string): string {
    const bytes = Buffer.from(segment, 'base64url')
    const iv = bytes.subarray(0, IV_BYTES)
    if (bytes.length <= IV_BYTES || bytes.toString('base64url') !== segment)
      throw corrupt(prefix, 'contains a malformed encrypted name')
    const name = this.#mask(bytes).toString('utf8', IV_BYTES)
    if (!timingSafeEqual(iv, Buffer.from(this.#iv(prefix + name), 'binary')))
      throw corrupt(prefix, 'contains an encrypted name that failed its integrity check')
    return name
  }

  /**
   * Applies counter mode in place, to encrypt or decrypt. `bytes` starts with the IV, and the rest is XORed with the
   * encryption of IV, IV + 1, and so on.
   */
  #mask(bytes: Buffer): Buffer {
    const stream = this.#blocks.update(counterBlocks(bytes, Math.ceil(bytes.length / IV_BYTES) - 1))
    for (let at = IV_BYTES; at < bytes.length; at += 1) bytes[at] = (bytes[at] ?? 0) ^ (stream[at - IV_BYTES] ?? 0)
    return bytes
  }

  /** Returns one character for each byte of the IV. */
  #iv(path: string): string {
    return this.#macKey.of(path, 'binary').slice(0, IV_BYTES)
  }
}

/** Returns `count` big-endian counter blocks, as AES-CTR uses them. The first block is the start of `first`. */
function counterBlocks(first: Buffer, count: number): Buffer {
  const blocks = Buffer.allocUnsafe(count * IV_BYTES)
  for (let block = 0; block < count; block += 1) {
    let carry = block
    for (let at = IV_BYTES - 1; at >= 0; at -= 1) {
      carry += first[at] ?? 0
      blocks[block * IV_BYTES + at] = carry & 0xff
      carry >>>= 8
    }
  }
  return blocks
}

function newCache(): LRUCache<string, string> {
  return new LRUCache({ max: NAME_CACHE_SIZE })
}
