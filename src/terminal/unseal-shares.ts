/**
 * Combines unseal shares into the unseal key of a store. The shares come from files, from a pipe, or from the person at
 * the terminal, where they are not shown. They never come from the command line, which every user of the machine can
 * read.
 *
 * Invariant: the same share counts only once. An error about a wrong share names its place, never its text.
 */
import { decryptWith, type Identities } from '../base/encryption/index.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { decodeShare, Quorum } from '../server/index.ts'
import { readBytes, textWithGaps } from '../base/text/index.ts'
import { CommandError, systemHint } from '../base/findings/failure.ts'
import type { Io } from './io.ts'
import { askSecret } from './question.ts'
import type { Screen } from './screen.ts'

const STDIN = '-'

/**
 * Reads files that have one share on each line, in hexadecimal or base64, or the output of `vault operator init`. `-`
 * is standard input. Shares that are not needed are ignored.
 * @throws {CommandError} if there are too few shares, or a line is none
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
      throw wrongShares(`${threshold} different unseal shares are needed, and ${given.progress} were given`)
    return await combined(given)
  } finally {
    given.forget()
  }
}

/**
 * The shares themselves, for a server that combines them. A file may also be a message that `plenum cluster init` wrote.
 * @throws {CommandError} if a line is no share, or no identity opens a message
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
      throw new CommandError('cluster-keys-closed', `${name} is encrypted, and no given key opens it`, {
        hint: "--identity names the holder's private key",
      })
    if (clear.trim() === '') throw wrongShares(`${name} is empty`)
    for (const { line, share } of sharesIn(clear))
      shares.push(sensitive(shareOf(share, `${name}, line ${line}`).toString('hex')))
  }
  return shares
}

/** Asks for shares until there are enough. @throws {CommandError} if the person cancels */
export async function keyFromTerminal(threshold: number, screen: Screen): Promise<Buffer> {
  const given = new Quorum()
  try {
    while (given.progress < threshold) {
      const number = given.progress + 1
      const text = await askSecret(`Unseal share ${number} of ${threshold} (not shown)`, screen.io)
      try {
        if (!given.add(shareOf(text.reveal().trim(), `share ${number}`))) screen.warn('that share was given before')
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

/** The error for shares that do not give this store's key. */
export function wrongShares(message: string, cause?: unknown): CommandError {
  return new CommandError('unseal-shares', message, {
    hint: 'give the shares that `operator init` or the last rekey answered (--shares), in hexadecimal or base64, one a line',
    cause,
  })
}

async function combined(given: Quorum): Promise<Buffer> {
  const key = await given.combine()
  if (key === undefined) throw wrongShares('these unseal shares do not belong together')
  return key
}

function shareOf(text: string, where: string): Buffer {
  try {
    return decodeShare(text)
  } catch (cause) {
    throw wrongShares(`${where}: this is no unseal share`, cause)
  }
}

interface WrittenShare {
  /** From 1. */
  readonly line: number
  readonly share: string
}

/**
 * A share in the output of `vault operator init`. People often keep that whole output, with the root token and advice
 * in it.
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

/** In bytes. */
const MAX_SHARE_FILE_SIZE = 1024 * 1024

async function textOf(path: string, name: string, io: Io): Promise<string> {
  const bytes = path === STDIN ? await readStdin(io) : readShareFile(path)
  try {
    if (bytes.length > MAX_SHARE_FILE_SIZE) throw wrongShares(`${name} is larger than 1 MB: these are no unseal shares`)
    return textWithGaps({ bytes })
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
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CommandError('unseal-shares', `the file of unseal shares cannot be read: ${why}`, {
      hint: systemHint(cause),
      cause,
    })
  }
}
