/**
 * Manages a cluster's key folder: `share-1.age`, `share-2.pgp`, …, `root-token.age`. Each file is an armoured message,
 * encrypted for its holder, that contains one line of text.
 *
 * Invariants:
 * - Nothing is written in plaintext.
 * - No share is overwritten, because old backups need the old shares.
 * - A key that cannot be written is returned to the caller, still encrypted, because a cluster returns its keys only
 *   once.
 */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { decryptWith, encryptFor, type Identities, kindOf, type Recipient } from '../../../base/encryption/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { readWithinLimit } from '../../../base/text/index.ts'
import { CommandError, describeFailure } from '../../../base/findings/failure.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import { writeDurably } from '../../../base/system/private-files.ts'
import { readText } from '../../../core/cluster/folder.ts'
import { KEY_SET_FILE, keyDigest, keyFilesIn, type KeyKind, shareFolders } from '../../../core/cluster/key-folder.ts'
import type { KeySet } from '../../../core/records/key-set.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface KeyFile {
  readonly file: string
  /**
   * The public keys that the file is encrypted for, or their fingerprints. Any of the matching private keys can decrypt
   * the file.
   */
  readonly holder: readonly string[]
  /** Set only if the file could not be written. `message` is the only copy of the encrypted key. */
  readonly unwritten?: { readonly why: string; readonly message: string }
}

/** Checks that the folder is writable and contains no older keys, before any key is generated. */
export function prepareKeyFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  requireNoKeys(folder)
  const isEmpty = readdirSync(folder).length === 0
  const trial = join(folder, `.trial-${process.pid}`)
  try {
    writeFileSync(trial, Buffer.alloc(64 * 1024), { flush: true })
  } finally {
    rmSync(trial, { force: true })
  }
  if (isEmpty) writeFileSync(join(folder, '.gitignore'), '*\n')
}

/** Like `prepareKeyFolder`, but writes nothing, so it cannot detect a full disk. */
export function checkKeyFolder(folder: string): void {
  let nearest = folder
  while (!existsSync(nearest)) nearest = dirname(nearest)
  // The trailing slash makes the check fail if the path is a file.
  accessSync(`${nearest}/`, constants.W_OK)
  requireNoKeys(folder)
}

function requireNoKeys(folder: string): void {
  if (keyFilesIn(folder, 'share').length + keyFilesIn(folder, 'root-token').length > 0)
    throw new CommandError('cluster-keys-present', `${shown(folder)} contains the keys of an earlier cluster`, {
      hint: `to replace a lost server, run ${plenum('backup restore')} instead. For a new, empty one, choose another folder with --keys: the earlier cluster's backups need these keys`,
    })
}

export function keyFileOf(folder: string, name: string, recipients: readonly Recipient[]): KeyFile {
  return { file: join(folder, `${name}.${kindOf(recipients)}`), holder: recipients.map(({ id }) => id) }
}

export function keyMessage(recipients: readonly Recipient[], key: Sensitive<string>): Promise<Buffer> {
  return encryptFor(recipients, Buffer.from(`${key.reveal()}\n`), { armor: true })
}

export async function writeKeyFile(
  folder: string,
  name: string,
  recipients: readonly Recipient[],
  key: Sensitive<string>,
): Promise<KeyFile> {
  const { file, holder } = keyFileOf(folder, name, recipients)
  const message = await keyMessage(recipients, key)
  try {
    writeFileSync(file, message, { mode: 0o600, flag: 'wx', flush: true })
    return { file, holder }
  } catch (error) {
    const why = describeFailure(error)
      .problems.map((problem) => problem.message)
      .join()
    return { file, holder, unwritten: { why, message: message.toString() } }
  }
}

/** Returns the keys that `identities` can decrypt. @throws {CommandError} if there are none */
export async function openKeyFiles(
  folder: string,
  kind: KeyKind,
  identities: Identities,
): Promise<[Sensitive<string>, ...Sensitive<string>[]]> {
  const [first, ...others] = await decryptFiles(folder, kind, identities)
  if (first !== undefined) return [first, ...others]
  throw new CommandError(
    'cluster-keys-closed',
    `no ${kind} file in ${shown(folder)} can be decrypted with the specified keys`,
    {
      hint: `set --identity to the key holder's private key, and --keys to the folder that ${plenum('cluster init')} wrote`,
    },
  )
}

/** Returns the shares that `identities` can decrypt: those in the key folder, then those in each subfolder. */
export async function openShareSets(folder: string, identities: Identities): Promise<Sensitive<string>[][]> {
  const sets = []
  for (const one of shareFolders(folder)) sets.push(distinctShares(await decryptFiles(one, 'share', identities)))
  return sets
}

export function distinctShares(shares: readonly Sensitive<string>[]): Sensitive<string>[] {
  return [...new Map(shares.map((share) => [share.reveal(), share])).values()]
}

async function decryptFiles(folder: string, kind: KeyKind, identities: Identities): Promise<Sensitive<string>[]> {
  const opened = []
  for (const file of keyFilesIn(folder, kind)) {
    const clear = await decryptWith(identities, readWithinLimit(file))
    if (clear !== undefined) opened.push(sensitive(clear.toString().trim()))
  }
  return opened
}

/** Describes the shares in `keys`, whose files come first in `files`. */
export function writeKeySet(
  folder: string,
  files: readonly KeyFile[],
  keys: readonly Sensitive<string>[],
  about: Omit<KeySet, 'shares'>,
): KeySet {
  const shares = files.slice(0, keys.length).map(({ file, holder }, at) => ({
    holder,
    share: keyDigest(keys[at]?.reveal() ?? ''),
    file: keyDigest(readText(file)),
  }))
  writeDurably(join(folder, KEY_SET_FILE), `${JSON.stringify({ version: 1, ...about, shares }, undefined, 2)}\n`)
  return { ...about, shares }
}
