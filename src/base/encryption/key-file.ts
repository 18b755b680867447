/** Reads a file of keys, public or private, and tells whether they are age's or PGP's. */
import type * as OpenPgp from 'openpgp'
import { readWithinLimit, textWithGaps } from '../text/index.ts'
import { CodedError } from '../findings/coded-error.ts'

type RecipientCode = 'recipient-unusable' | 'recipient-needs-openpgp' | 'identity-unusable' | 'encrypted-damaged'

/** Has no `cause`: the libraries quote what they cannot read, and that may be a private key. */
export class RecipientError extends CodedError<RecipientCode> {}

export const AGE_ARMOR = '-----BEGIN AGE ENCRYPTED FILE-----'
export const PGP_ARMOR = '-----BEGIN PGP '

export function readKeyBytes(file: string, code: RecipientCode): Buffer {
  if (/AGE-SECRET-KEY-|-----BEGIN/i.test(file))
    throw new RecipientError(code, 'a key was given where the name of a file belongs')
  try {
    return readWithinLimit(file)
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error && 'code' in error)) throw error
    throw new RecipientError(code, `the key file ${file} cannot be read (${String(error.code)})`)
  }
}

/** The beginning of a key or a message as text, which is enough to tell its form. */
export function headOf(bytes: Buffer): string {
  return textWithGaps({ bytes: bytes.subarray(0, 256) }).trimStart()
}

export function isAgeMessage(bytes: Buffer): boolean {
  const head = headOf(bytes)
  return head.startsWith('age-encryption.org/') || head.startsWith(AGE_ARMOR)
}

/** The keys of a file in age's form: one a line, with comments. Empty for any other file. */
export function ageKeysIn(bytes: Buffer): string[] {
  const lines = textWithGaps({ bytes })
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
  return /^(?:age1|AGE-|ssh-)/.test(lines[0] ?? '') ? lines : []
}

/** Takes armoured and binary keys, and the base64 that Vault's command line takes. */
export async function pgpKeysIn(bytes: Buffer, file: string, code: RecipientCode): Promise<OpenPgp.Key[]> {
  const { readKeys } = await loadOpenPgp()
  const text = textWithGaps({ bytes })
  try {
    const blocks = text.match(/-----BEGIN PGP [\s\S]*?-----END PGP [A-Z ]+-----/g)
    if (blocks !== null) return (await Promise.all(blocks.map((armoredKeys) => readKeys({ armoredKeys })))).flat()
    return await readKeys({ binaryKeys: /^[\s\w+/=]+$/.test(text) ? Buffer.from(text, 'base64') : bytes })
  } catch {
    throw new RecipientError(code, `${file} holds neither an age key nor a PGP key`)
  }
}

export async function loadOpenPgp(): Promise<typeof OpenPgp> {
  try {
    return await import('openpgp')
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ERR_MODULE_NOT_FOUND')) throw error
    throw new RecipientError('recipient-needs-openpgp', 'PGP needs the npm package openpgp, which is not installed')
  }
}
