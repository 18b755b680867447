/**
 * Combines unseal shares into a store's unseal key. Shares come from files, a pipe or a hidden terminal prompt. They
 * never come from the command line, which every user of the machine can read.
 *
 * Invariant: a duplicate share counts only once. An error about an invalid share reports its location, never its value.
 */
import { decryptWith, type Identities } from '../base/encryption/index.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { decodeShare, Quorum } from '../server/index.ts'
import { readBytes, decodeText } from '../base/text/index.ts'
import { CommandError, systemHint } from '../base/findings/failure.ts'
import type { Io } from './io.ts'
import { askSecret } from './question.ts'
import type { Screen } from './screen.ts'
import { errorMessage } from '../base/findings/coded-error.ts'

const STDIN = '-'

/**
 * Reads shares from files and returns the unseal key. A file contains either one hexadecimal or base64 share per line,
 * or the output of `vault operator init`. `-` means standard input. Extra shares are ignored.
 * @throws {CommandError} if there are too few shares, or a line is not a valid share
 */
export async function keyFromFiles(paths: readonly string[], threshold: number, io: Io): Promise<Buffer> {
  const given = new Quorum()
  try {
    for (const path of paths) {
      const name = path === STDIN ? 'standard input' : path
      for (const { line, share } of sharesIn(await textOf(path, name, io))) {
        if (given.progress === threshold) continue
        given.add(shareOf(share, `${name}, line ${line}`))
      }
    }
    if (given.progress < threshold)
      throw wrongShares(`not enough unseal shares: need ${threshold} different shares, got ${given.progress}`)
    return await combined(given)
  } finally {
    given.forget()
  }
}

/**
 * Reads unseal shares from files, for sending to a server. The shares are not combined into a key. Also accepts the
 * encrypted share files that `plenum cluster init` writes.
 * @throws {CommandError} if a line is not a valid share, or none of the private keys can decrypt a file
 */
export async function sharesFromFiles(
  paths: readonly string[],
  identities: Identities,
  io: Io,
): Promise<Sensitive<string>[]> {
  const shares = []
  for (const path of paths) {
    const name = path === STDIN ? 'standard input' : path
    const text = await textOf(path, name, io)
    const clear = /^\s*-----BEGIN /.test(text) ? (await decryptWith(identities, Buffer.from(text)))?.toString() : text
    if (clear === undefined)
      throw new CommandError(
        'cluster-keys-closed',
        `${name} is encrypted and cannot be decrypted with any of the specified keys`,
        {
          hint: "pass the share holder's private key with --identity",
        },
      )
    if (clear.trim() === '') throw wrongShares(`${name} is empty`)
    for (const { line, share } of sharesIn(clear))
      shares.push(sensitive(shareOf(share, `${name}, line ${line}`).toString('hex')))
  }
  return shares
}

/**
 * Prompts for shares until the threshold is reached, and returns the unseal key.
 * @throws {CommandError} if the user cancels
 */
export async function keyFromTerminal(threshold: number, screen: Screen): Promise<Buffer> {
  const given = new Quorum()
  try {
    while (given.progress < threshold) {
      const number = given.progress + 1
      const text = await askSecret(`Unseal share ${number} of ${threshold} (hidden)`, screen.io)
      try {
        if (!given.add(shareOf(text.reveal().trim(), `share ${number}`))) screen.warn('that share was already entered')
      } catch (error) {
        if (!(error instanceof CommandError)) throw error
        screen.warn(error.message)
      }
    }
    return await combined(given)
  } finally {
    given.forget()
  }
}

/** Builds the error for shares that do not produce this store's key. */
export function wrongShares(message: string, cause?: unknown): CommandError {
  return new CommandError('unseal-shares', message, {
    hint: 'use --shares to pass the shares from `operator init` or the last rekey, in hexadecimal or base64, one per line',
    cause,
  })
}

async function combined(given: Quorum): Promise<Buffer> {
  const key = await given.combine()
  if (key === undefined) throw wrongShares('these unseal shares do not belong to the same key')
  return key
}

function shareOf(text: string, where: string): Buffer {
  try {
    return decodeShare(text)
  } catch (cause) {
    throw wrongShares(`${where}: not a valid unseal share`, cause)
  }
}

interface WrittenShare {
  /** The line number, starting at 1. */
  readonly line: number
  readonly share: string
}

/**
 * Matches a share in the output of `vault operator init`. Users often save that whole output, including the root token
 * and instructions.
 */
const PRINTED = /^Unseal Key \d+: *(\S+)$/

function sharesIn(text: string): WrittenShare[] {
  const lines = text.split(/\r\n?|\n/).map((line, index) => ({ line: index + 1, share: line.trim() }))
  const printed = lines.flatMap(({ line, share }): WrittenShare[] => {
    const [, key] = PRINTED.exec(share) ?? []
    return key === undefined ? [] : [{ line, share: key }]
  })
  return printed.length > 0 ? printed : lines.filter(({ share }) => share !== '')
}

/** The size limit for a file of unseal shares, in bytes. */
const MAX_SHARE_FILE_SIZE = 1024 * 1024

async function textOf(path: string, name: string, io: Io): Promise<string> {
  const bytes = path === STDIN ? await readStdin(io) : readShareFile(path)
  try {
    if (bytes.length > MAX_SHARE_FILE_SIZE)
      throw wrongShares(`${name} is larger than 1 MB, which is too large for a file of unseal shares`)
    return decodeText({ bytes, shown: name })
  } finally {
    bytes.fill(0)
  }
}

async function readStdin({ stdin }: Io): Promise<Buffer> {
  const chunks: Buffer[] = []
  for await (const chunk of stdin) chunks.push(chunk as Buffer)
  const bytes = Buffer.concat(chunks)
  for (const chunk of chunks) chunk.fill(0)
  return bytes
}

function readShareFile(path: string): Buffer {
  try {
    return readBytes(path, MAX_SHARE_FILE_SIZE)
  } catch (cause) {
    throw new CommandError('unseal-shares', `cannot read the unseal shares file: ${errorMessage(cause)}`, {
      hint: systemHint(cause),
      cause,
    })
  }
}
