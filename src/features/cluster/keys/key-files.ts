/**
 * Manages a cluster's key folder: `share-1.age`, `share-2.pgp`, …, `root-token.age`. Each file is an armoured message,
 * encrypted for its holder, that contains one line of text.
 *
 * Invariants:
 * - Nothing is written in plaintext.
 * - No file is overwritten, because old backups need the old shares.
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

type Kind = 'share' | 'root-token'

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
  if (filesOf(folder, 'share').length + filesOf(folder, 'root-token').length > 0)
    throw new CommandError('cluster-keys-present', `${shown(folder)} contains the keys of an earlier cluster`, {
      hint: "choose another folder with --keys; keep the existing keys, because the earlier cluster's backups need them",
    })
}

export function keyFileOf(folder: string, name: string, recipients: readonly Recipient[]): KeyFile {
  return { file: join(folder, `${name}.${kindOf(recipients)}`), holder: recipients.map(({ id }) => id) }
}

export async function writeKeyFile(
  folder: string,
  name: string,
  recipients: readonly Recipient[],
  key: Sensitive<string>,
): Promise<KeyFile> {
  const { file, holder } = keyFileOf(folder, name, recipients)
  const message = await encryptFor(recipients, Buffer.from(`${key.reveal()}\n`), { armor: true })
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
  kind: Kind,
  identities: Identities,
): Promise<[Sensitive<string>, ...Sensitive<string>[]]> {
  const opened = []
  for (const file of filesOf(folder, kind)) {
    const clear = await decryptWith(identities, readWithinLimit(file))
    if (clear !== undefined) opened.push(sensitive(clear.toString().trim()))
  }
  const [first, ...others] = opened
  if (first !== undefined) return [first, ...others]
  throw new CommandError(
    'cluster-keys-closed',
    `no ${kind} file in ${shown(folder)} can be decrypted with the specified keys`,
    {
      hint: "set --identity to the key holder's private key, and --keys to the folder that `plenum cluster init` wrote",
    },
  )
}

function filesOf(folder: string, kind: Kind): string[] {
  const names = existsSync(folder) ? readdirSync(folder).sort() : []
  return names.filter((name) => name.startsWith(kind) && /\.(?:age|pgp)$/.test(name)).map((name) => join(folder, name))
}
