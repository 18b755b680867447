/** Generates token and accessor strings from the bytes of `random`. Every character is equally likely. */
const BASE62 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
/** Bytes at or above this value are discarded, to avoid modulo bias. */
const UNBIASED = 256 - (256 % BASE62.length)
const LENGTH = 24

export const SERVICE_PREFIX = 'hvs.'
export const BATCH_PREFIX = 'hvb.'

export function newServiceToken(random: (bytes: number) => Buffer): string {
  return SERVICE_PREFIX + base62(LENGTH, random)
}

export function newAccessor(random: (bytes: number) => Buffer): string {
  return base62(LENGTH, random)
}

export function base62(length: number, random: (bytes: number) => Buffer): string {
  let text = ''
  while (text.length < length) {
    for (const byte of random(length - text.length + 8)) {
      if (byte < UNBIASED && text.length < length) text += BASE62.charAt(byte % BASE62.length)
    }
  }
  return text
}
