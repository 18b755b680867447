/**
 * Moves the stores of all environments from `.plenum` to the user's data folder, which may be on another file system.
 *
 * Invariant: the copy is put in place by one rename, and the old files are deleted only afterwards. After a crash,
 * either the old files or the complete copy is in use, and the next call finishes the move.
 */
import { cpSync, existsSync, lstatSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { flush } from '../../../base/system/flush.ts'
import { makePrivateFolder, writePrivateFile } from '../../../base/system/private-files.ts'
import { realPath } from '../../../base/system/programs.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../../base/text/index.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { openCore, readKeyFile, readStored } from '../../../server/index.ts'
import { acquireLock, isLocked, type Lock } from '../../../server/storage/lock.ts'
import { type Observer, warn } from '../observer.ts'
import { embeddedOf, type OpenHub, shown } from '../open-hub.ts'
import { claimStore, hasStore, homesIn, locateStores, movedFromFile, writeStoreName } from '../store-location.ts'
import { rememberLocation } from './missing-store.ts'

const SERVER_FILES =
  /^(?:stores\.json|vault(?:\..+)?|audit\.log.*|\.plenum-audit-reserve|server\.(?:log|json)|port|started-by|moved-to-service|environments)$/
const RECORD = /^(?:(?:destinations|revocations|unfinished-restore)\.(.+)\.json|(?:restoring-|applied\.)(.+))$/
/** These files describe a process, not the store. */
const NOT_COPIED = /\.lock(?:\.|$)|^server\.json$/

/**
 * Does nothing while a server has one of the stores open. The caller keeps other commands from moving them too.
 * @throws {CommandError | StoreError | KeyFileError}
 */
export async function moveStores(hub: OpenHub, observer: Observer): Promise<void> {
  const { kind, name, named } = locateStores(hub)
  if (kind === 'unmoved') {
    const homes = homesIn(hub.run.path).filter(hasStore)
    const serverLocks = homes.map((home) => join(home, 'vault', 'server.lock'))
    if (serverLocks.some(isLocked)) return
    if (existsSync(named)) throw twoStores(hub, named)
    await requireKey(hub, homes.find((home) => home === hub.run.home) ?? homes[0])
    const locks: Lock[] = []
    try {
      for (const path of serverLocks) locks.push(acquireLock(path))
      claimStore(hub, name)
      copyStores(hub, named)
    } finally {
      for (const lock of locks) lock.release()
    }
    warn(observer, `moved the store and its audit log from ${shown(hub.run.path)} to ${named}`)
  }
  // Several folders can share a store, and only one of them had its files.
  if (readStoredText(movedFromFile(named), MAX_RECORD_SIZE) !== realPath(hub.run.path)) return
  writeStoreName(hub)
  rememberLocation(hub)
  for (const file of storeFiles(hub)) rmSync(join(hub.run.path, file), { recursive: true })
  rmSync(movedFromFile(named))
}

/** Without the key, the store is someone else's: this may be `sudo`, or a container whose home folder is temporary. */
async function requireKey({ config }: OpenHub, home: string | undefined): Promise<void> {
  if (home === undefined) return
  const core = openCore({ storage: { kind: 'memory', content: await readStored(join(home, 'vault')) } })
  try {
    if (core.initialized) readKeyFile(config.unsealKey(core.storeId), core.storeId).fill(0)
  } finally {
    await core.close()
  }
}

function storeFiles({ hub, run, stores }: OpenHub): string[] {
  const embedded = new Set([stores.first, ...embeddedOf(hub)])
  return readdirSync(run.path).filter((file) => {
    const [, before, after] = RECORD.exec(file) ?? []
    return SERVER_FILES.test(file) || embedded.has(before ?? after ?? '')
  })
}

function copyStores(hub: OpenHub, to: string): void {
  const from = hub.run.path
  // Environments with another Vault use `removed` too, so it also stays.
  const files = [...storeFiles(hub), ...(existsSync(join(from, 'removed')) ? ['removed'] : [])]
  // Store names never start with a dot, so this temporary name cannot collide with a store.
  const draft = join(dirname(to), `.${basename(to)}.new`)
  const filter = (path: string): boolean => !NOT_COPIED.test(basename(path))
  rmSync(draft, { recursive: true, force: true })
  try {
    makePrivateFolder(draft)
    for (const file of files)
      cpSync(join(from, file), join(draft, file), { recursive: true, dereference: true, filter })
    writePrivateFile(movedFromFile(draft), realPath(from))
    flushTree(draft)
    renameSync(draft, to)
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
  flush(dirname(to), 'folder')
}

function flushTree(path: string): void {
  if (!lstatSync(path).isDirectory()) return flush(path, 'file')
  makePrivateFolder(path)
  for (const name of readdirSync(path)) flushTree(join(path, name))
  flush(path, 'folder')
}

function twoStores({ hub, run }: OpenHub, named: string): CommandError {
  return new CommandError('store-unmoved', `cannot move the store in ${shown(run.path)}: ${named} already exists`, {
    hint: [
      'to keep both stores, set `store` in plenum.yaml to another name',
      `to add this folder's new values to the other store, merge this branch in that store's checkout and run ${plenum(`up --from ${shellQuote(hub.folder)}`)} there`,
      `to use the other store here, move ${shown(run.path)} out of this folder and run ${plenum('up')}`,
    ].join('\n'),
  })
}
