/**
 * `plenum server generate-root`: makes a new root token for somebody who has lost the last one, but has the unseal
 * shares or the key file of `plenum up`. The API needs a token with sudo for that (S16). This command needs none: it
 * opens the store's folder with the key, while no server runs on it.
 *
 * Invariant: the store's audit devices record the token before anybody has it. The token goes to one place only,
 * standard output or a new file with mode 0600, and the key is overwritten in memory.
 */
import { closeSync, existsSync, fchmodSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { type Core, isStoreFolder, openCore, readKeyFile } from '../../../server/index.ts'
import { configFolder } from '../../../core/runtime/config-folder.ts'
import { CommandError, systemHint, wrongCall } from '../../../base/findings/failure.ts'
import { findRun, nearestHub, noneFrom, shown } from '../../../core/runtime/open-hub.ts'
import { writeTo } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { settleServing } from './settings.ts'
import { keyFromFiles, keyFromTerminal, wrongShares } from '../../../terminal/unseal-shares.ts'
import type { GenerateRootFlags } from './options.ts'

/** A store on disk, and the folders that its audit logs may be in. */
interface StoreLocation {
  readonly folder: string
  readonly auditFolders: readonly string[]
}

export async function generateRoot(options: GenerateRootFlags, screen: Screen): Promise<number> {
  refuseWrongCall(options)
  const place = settlePlace(options)
  if (!isStoreFolder(place.folder)) throw noStore(`there is no store in ${shown(place.folder)}`)
  const out = options.out === undefined ? undefined : new PrivateFile(resolve(options.out))
  try {
    const token = await makeToken(place, options, screen)
    if (out === undefined) {
      // A secret on standard output, because that is what this command is for.
      screen.print(token.reveal())
      screen.document({ root_token: token.reveal() })
    } else {
      out.write(`${token.reveal()}\n`)
      screen.say(`the root token is in ${shown(out.path)}, readable by you alone`)
      screen.document({ out: out.path })
    }
  } catch (error) {
    out?.discard()
    throw error
  } finally {
    out?.close()
  }
  screen.say('it may do everything and never expires: revoke it when you are done, with `vault token revoke -self`')
  return 0
}

async function makeToken(
  { folder, auditFolders }: StoreLocation,
  options: GenerateRootFlags,
  screen: Screen,
): Promise<Sensitive<string>> {
  const core = openCore({
    storage: { kind: 'lmdb', folder },
    auditFolders,
    // Only the token goes to standard output. Entries of an audit device that writes there go to stderr instead.
    auditPlace: { stdout: (text) => writeTo(screen.io.stderr, text), allowPrefix: true },
    report: (event) => screen.tell({ kind: 'server', event }),
  })
  try {
    if (!core.initialized) throw noStore(`the store in ${shown(folder)} was never initialised`)
    const found = await findKey(core, options, screen)
    try {
      await unseal(core, found)
      return sensitive(await core.generateRootToken(found.key))
    } finally {
      found.key.fill(0)
    }
  } finally {
    await core.close()
  }
}

/** A key, and where it comes from, for messages. */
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
  throw wrongCall(
    'there is no key file of this store here, and no terminal to ask for its unseal shares',
    'give --shares FILE, --shares - for standard input, or --key-file FILE',
  )
}

async function unseal(core: Core, { key, from }: FoundKey): Promise<void> {
  try {
    await core.unsealWithKey(key)
  } catch (cause) {
    if (!(cause instanceof Error && 'code' in cause && cause.code === 'invalid-request')) throw cause
    throw wrongShares(`this store does not open with ${from}`, cause)
  }
}

function refuseWrongCall({ dev = false, shares, keyFile }: GenerateRootFlags): void {
  if (dev)
    throw wrongCall(
      'a server of --dev has no stored data, so no root token can be made for it',
      '`plenum server generate-root --help` shows the options',
    )
  if (shares !== undefined && keyFile !== undefined)
    throw wrongCall('the key is given twice: --shares and --key-file', 'leave one out')
}

/** @throws {CommandError} if there is neither `--data` nor `--config` nor a hub */
function settlePlace(options: GenerateRootFlags): StoreLocation {
  if (options.data === undefined && options.config === undefined) {
    // Outside of a hub, the message should also name the other options, not only a missing plenum.yaml.
    if (options.hub === undefined && nearestHub() === undefined) throw noStore(`which store? There is ${noneFrom()}`)
    const { vault, home } = findRun(options)
    return { folder: vault, auditFolders: [home] }
  }
  const { storage, auditFolders } = settleServing(options)
  if (storage.kind === 'memory') throw noStore('the configuration keeps its store in memory')
  return { folder: storage.folder, auditFolders }
}

function noStore(message: string): CommandError {
  return new CommandError('store-missing', message, {
    hint: "name the store's folder with --data, its server's configuration with --config, or its hub with --hub",
  })
}

/**
 * A new file with mode 0600. It is created before the token is made, so that there is no token if the file cannot be
 * written.
 */
class PrivateFile {
  readonly path: string
  readonly #file: number

  /** @throws {CommandError} when it is there already, or cannot be made */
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

function unwritable(path: string, cause: unknown): CommandError {
  const why = cause instanceof Error ? cause.message : String(cause)
  const there = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST'
  const hint = there ? 'name a file that is not there yet' : systemHint(cause)
  return new CommandError('file-unwritable', `${shown(path)} cannot be written: ${why}`, { hint, cause })
}
