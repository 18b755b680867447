/**
 * `plenum server generate-root`: creates a new root token when no root token is left. It needs the unseal shares, or
 * the key file that `plenum up` created.
 *
 * It needs no token, because it opens the store directly while the server is stopped. The API has no equivalent.
 *
 * Invariant: the token's creation is written to the audit log before the token is output. The token goes either to
 * stdout or to a new file with mode 0600, never both. The unseal key is zeroed in memory afterwards.
 */
import { closeSync, existsSync, fchmodSync, fsyncSync, lstatSync, openSync, rmSync, writeSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { type Core, isStoreFolder, openCore, readKeyFile, readStored, requireNotInUse } from '../../../server/index.ts'
import { configFolder } from '../../../core/runtime/config-folder.ts'
import { CommandError, systemHint, usageError } from '../../../base/findings/failure.ts'
import { findRun, nearestHub, hubNotFoundMessage, shown } from '../../../core/runtime/open-hub.ts'
import { writeTo } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { keyFromFiles, keyFromTerminal, wrongShares } from '../../../terminal/unseal-shares.ts'
import type { GenerateRootFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { requireWritable } from '../../../base/system/atomic-write.ts'
import { errorMessage } from '../../../base/findings/coded-error.ts'

/** Where the server's encrypted data is stored, and which folders may contain its audit logs. */
interface StoreLocation {
  readonly folder: string
  readonly auditFolders: readonly string[]
}

export async function generateRoot(options: GenerateRootFlags, screen: Screen): Promise<number> {
  checkGenerateRootFlags(options)
  const location = resolveStoreLocation(options)
  if (!isStoreFolder(location.folder)) throw noStore(`no store found in ${shown(location.folder)}`)
  if (options.dryRun === true) return previewRootToken(location, options, screen)
  const out = options.out === undefined ? undefined : new PrivateFile(resolve(options.out))
  try {
    const token = await createRootToken(location, options, screen)
    if (out === undefined) {
      // Printing the secret to stdout is the purpose of this command.
      screen.print(token.reveal())
      screen.document({ token: token.reveal() })
    } else {
      out.write(`${token.reveal()}\n`)
      screen.say(`wrote the root token to ${shown(out.path)} (readable only by you)`)
      screen.document({ file: out.path })
    }
  } catch (error) {
    out?.discard()
    throw error
  } finally {
    out?.close()
  }
  screen.say(
    'the root token has full access and never expires: revoke it with `vault token revoke -self` when you are done',
  )
  return 0
}

async function createRootToken(
  { folder, auditFolders }: StoreLocation,
  options: GenerateRootFlags,
  screen: Screen,
): Promise<Sensitive<string>> {
  const core = openCore({
    storage: { kind: 'lmdb', folder },
    auditFolders,
    // Stdout is reserved for the token, so audit devices that log to stdout are redirected to stderr.
    auditPlace: { stdout: (text) => writeTo(screen.io.stderr, text) },
    report: (event) => screen.tell({ kind: 'server', event }),
  })
  return withKey(core, folder, options, screen, async (found) => {
    await tryKey(found, (key) => core.unsealWithKey(key))
    return sensitive(await core.generateRootToken(found.key))
  })
}

/**
 * For a dry run, checks the unseal key against an in-memory copy of the store. The copy stays sealed, so no audit
 * device is opened.
 */
async function previewRootToken(
  { folder }: StoreLocation,
  options: GenerateRootFlags,
  screen: Screen,
): Promise<number> {
  const out = options.out === undefined ? undefined : resolve(options.out)
  if (out !== undefined) requireNewFile(out)
  requireNotInUse(folder)
  const core = openCore({ storage: { kind: 'memory', content: await readStored(folder) } })
  await withKey(core, folder, options, screen, (found) => tryKey(found, async (key) => core.verifyKey(key)))
  const changes = [
    `create a root token in the store in ${shown(folder)}`,
    out === undefined ? 'print the token' : `write the token to ${shown(out)}`,
  ]
  return concludeDryRun(screen, changes, { out })
}

/** Runs `use` with the store's unseal key, then zeroes the key and closes `core`. */
async function withKey<T>(
  core: Core,
  folder: string,
  options: GenerateRootFlags,
  screen: Screen,
  use: (found: FoundKey) => Promise<T>,
): Promise<T> {
  try {
    if (!core.initialized) throw noStore(`the store in ${shown(folder)} was never initialised`)
    const found = await findKey(core, options, screen)
    try {
      return await use(found)
    } finally {
      found.key.fill(0)
    }
  } finally {
    await core.close()
  }
}

/** An unseal key, and a description of its source for error messages. */
interface FoundKey {
  readonly key: Buffer
  readonly from: string
}

const SHARES = 'these unseal shares'

async function findKey(core: Core, { shares, keyFile }: GenerateRootFlags, screen: Screen): Promise<FoundKey> {
  const { storeId, threshold } = core
  const fromFile = (path: string): FoundKey => ({ key: readKeyFile(path, storeId), from: shown(path) })
  if (keyFile !== undefined) return fromFile(resolve(keyFile))
  const asked = shares === undefined || (shares.length === 1 && shares[0] === '-')
  if (shares !== undefined && !(asked && screen.interactive))
    return { key: await keyFromFiles(shares, threshold, screen.io), from: SHARES }
  const own = configFolder({ env: screen.io.env }).unsealKey(storeId)
  if (shares === undefined && existsSync(own)) return fromFile(own)
  if (screen.interactive) return { key: await keyFromTerminal(threshold, screen), from: SHARES }
  throw usageError(
    'no key file found for this store, and prompting for unseal shares requires a terminal',
    'pass --shares FILE, --key-file FILE, or --shares - to read from stdin',
  )
}

async function tryKey({ key, from }: FoundKey, attempt: (key: Buffer) => Promise<void>): Promise<void> {
  try {
    await attempt(key)
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'invalid-request')) throw cause
    throw wrongShares(`cannot unseal the store with ${from}`, cause)
  }
}

function checkGenerateRootFlags({ dev = false, shares, keyFile }: GenerateRootFlags): void {
  if (dev)
    throw usageError(
      'cannot generate a root token with --dev: a dev server has no stored data',
      'run `plenum server generate-root --help` to see the options',
    )
  if (shares !== undefined && keyFile !== undefined)
    throw usageError('--shares and --key-file cannot be used together', 'pass only one of them')
}

/** @throws {CommandError} if `--data` is not passed and no hub is found */
function resolveStoreLocation(options: GenerateRootFlags): StoreLocation {
  const { data, auditFolder } = options
  if (data !== undefined)
    return { folder: resolve(data), auditFolders: auditFolder === undefined ? [] : [resolve(auditFolder)] }
  // If no plenum.yaml is found, throw an error that also suggests --data.
  if (options.hub === undefined && nearestHub() === undefined)
    throw noStore(`no store specified, and ${hubNotFoundMessage()}`)
  const { vault, home } = findRun(options)
  return { folder: vault, auditFolders: [home] }
}

function noStore(message: string): CommandError {
  return new CommandError('store-missing', message, {
    hint: "pass the store's folder with --data, or the hub with --hub",
  })
}

/**
 * The output file for the root token, with mode 0600. The file is created before the token, so that a token is
 * generated only if it can be saved.
 */
class PrivateFile {
  readonly path: string
  readonly #file: number

  /** @throws {CommandError} if the file already exists or cannot be created */
  constructor(path: string) {
    this.path = path
    try {
      this.#file = openSync(path, 'wx', 0o600)
      fchmodSync(this.#file, 0o600)
    } catch (cause) {
      throw unwritable(path, cause)
    }
  }

  write(text: string): void {
    try {
      writeSync(this.#file, text)
      fsyncSync(this.#file)
    } catch (cause) {
      throw unwritable(this.path, cause)
    }
  }

  close(): void {
    closeSync(this.#file)
  }

  discard(): void {
    rmSync(this.path, { force: true })
  }
}

/** Throws the same errors as the `PrivateFile` constructor, but does not create the file. @throws {CommandError} */
function requireNewFile(path: string): void {
  requireWritable(path)
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw unwritable(path, Object.assign(new Error('EEXIST: file already exists'), { code: 'EEXIST' }))
}

function unwritable(path: string, cause: unknown): CommandError {
  const exists = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST'
  const hint = exists ? 'choose a file that does not exist yet' : systemHint(cause)
  return new CommandError('file-unwritable', `cannot write ${shown(path)}: ${errorMessage(cause)}`, { hint, cause })
}
