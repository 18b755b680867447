/** Reads a file of public or private keys and detects whether they are age or PGP keys. */
import type * as OpenPgp from 'openpgp'
import { readWithinLimit, decodeLossy } from '../text/index.ts'
import { CodedError } from '../findings/coded-error.ts'

type RecipientCode = 'recipient-unusable' | 'recipient-needs-openpgp' | 'identity-unusable' | 'encrypted-damaged'

/**
 * This error deliberately has no `cause`. The age and PGP libraries quote invalid input in their errors, and that input
 * may be a private key.
 */
export class RecipientError extends CodedError<RecipientCode> {}

export const AGE_ARMOR = '-----BEGIN AGE ENCRYPTED FILE-----'
export const PGP_ARMOR = '-----BEGIN PGP '

export function readKeyBytes(file: string, code: RecipientCode): Buffer {
  if (/AGE-SECRET-KEY-|-----BEGIN/i.test(file))
    throw new RecipientError(code, 'expected the path of a key file, but got the key itself')
  try {
    return readWithinLimit(file)
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error && 'code' in error)) throw error
    throw new RecipientError(code, `cannot read key file ${file} (${String(error.code)})`)
  }
}

/** Returns the start of a key or message as a string, which is enough to detect its format. */
export function headOf(bytes: Buffer): string {
  return decodeLossy({ bytes: bytes.subarray(0, 256) }).trimStart()
}

export function isAgeMessage(bytes: Buffer): boolean {
  const head = headOf(bytes)
  return head.startsWith('age-encryption.org/') || head.startsWith(AGE_ARMOR)
}

/** Returns the keys in an age key file (one per line, comments allowed), or an empty list for any other file. */
export function ageKeysIn(bytes: Buffer): string[] {
  const lines = decodeLossy({ bytes })
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
  return /^(?:age1|AGE-|ssh-)/.test(lines[0] ?? '') ? lines : []
}

/** Parses PGP keys in any format that the Vault CLI accepts: armoured, binary or base64. */
export async function pgpKeysIn(bytes: Buffer, file: string, code: RecipientCode): Promise<OpenPgp.Key[]> {
  const { readKeys } = await loadOpenPgp()
  const text = decodeLossy({ bytes })
  try {
    const blocks = text.match(/-----BEGIN PGP [\s\S]*?-----END PGP [A-Z ]+-----/g)
    if (blocks !== null) return (await Promise.all(blocks.map((armoredKeys) => readKeys({ armoredKeys })))).flat()
    return await readKeys({ binaryKeys: /^[\s\w+/=]+$/.test(text) ? Buffer.from(text, 'base64') : bytes })
  } catch {
    throw new RecipientError(code, `${file} does not contain an age or PGP key`)
  }
}

export async function loadOpenPgp(): Promise<typeof OpenPgp> {
  try {
    return await import('openpgp')
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ERR_MODULE_NOT_FOUND')) throw error
    throw new RecipientError(
      'recipient-needs-openpgp',
      'PGP keys require the npm package openpgp, which is not installed',
    )
  }
}
