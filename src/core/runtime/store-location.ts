/**
 * Decides which folder in the user's data folder has a hub's embedded stores. `store: NAME` in plenum.yaml names it.
 * Without that key, each hub folder has its own.
 *
 * Invariant: a hub folder can use an existing store only with the user's consent, because an untrusted repository could
 * name any store. The folder that creates the store gets consent automatically. Consent is recorded per hub folder, in
 * the user's configuration folder. Without consent, the hub's paths point to its own `.plenum`, and any attempt to use
 * the store fails. Consent follows a moved folder, which is recognised by its ID in the file system and never by its
 * contents.
 */
import { createHash, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { requireUnix } from '../../base/system/platform.ts'
import { folderIdOf } from '../../base/system/folder-id.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { isInside, realPath } from '../../base/system/programs.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../base/text/index.ts'
import { type Hub, isProjectName } from '../../hub/index.ts'
import type { ConfigFolder } from './config-folder.ts'
import { type ConsentRecord, isRecorded, readConsents, recordConsent } from './consent-records.ts'
import type { ConsentRequest } from './consent.ts'
import { prepareRunFolder, type RunFolder, runPath } from './run-folder.ts'
import { withSettings } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Matches the name that `folderStoreName` creates. */
export const FOLDER_STORE: RegExp = /\bfolder-[\da-f]{16}$/

export interface StoreOwner {
  readonly hub: Pick<Hub, 'folder' | 'store'>
  readonly config: ConfigFolder
}

export interface StoreLocation {
  /** `unmoved`: the data is in `.plenum` until its next start. `untrusted`: this hub folder has no consent. */
  readonly kind: 'named' | 'unmoved' | 'untrusted'
  /** The folder in use. */
  readonly folder: string
  readonly name: string
  /** The folder that `name` refers to. */
  readonly named: string
}

/**
 * Returns the location of the hub's stores. Writes nothing.
 * @throws {CommandError} if `.plenum` is a link to a named store
 */
export function locateStores({ hub: { folder, store }, config }: StoreOwner): StoreLocation {
  const local = runPath(folder)
  refuseLinks(local, config)
  const name = store ?? folderStoreName(folder, config)
  const named = join(config.namedStores, name)
  const exists = existsSync(named)
  if (exists && (isRecorded(config, requestOf(folder, name)) || ownConsents(config, folder, name).length > 0))
    return { kind: 'named', folder: named, name, named }
  const isUnmoved = existsSync(join(local, 'stores.json')) || homesIn(local).some(hasStore)
  if (isUnmoved) return { kind: 'unmoved', folder: local, name, named }
  return exists ? { kind: 'untrusted', folder: local, name, named } : { kind: 'named', folder: named, name, named }
}

/**
 * Names the store of a hub without `store`. The consent finds it after `git clean` or a rename, and `.plenum/store`
 * after a copy or a move to another file system. A later folder at the same path gets another name.
 */
function folderStoreName(folder: string, config: ConfigFolder): string {
  const id = folderIdOf(folder)
  const own = id === undefined ? [] : [...readConsents(config).values()].filter(({ folderId }) => folderId === id)
  const [recorded] = own.flatMap(({ target }) => FOLDER_STORE.exec(target)?.[0] ?? [])
  const digest = createHash('sha256').update(`${realPath(folder)}\0${id}`)
  return recorded ?? readStoreName(folder) ?? `folder-${digest.digest('hex').slice(0, 16)}`
}

export function storeNameFile(hubFolder: string): string {
  return join(runPath(hubFolder), 'store')
}

/** Like `store` in plenum.yaml, this name proves nothing about who owns the store. */
export function readStoreName(hubFolder: string): string | undefined {
  const file = storeNameFile(hubFolder)
  const name = existsSync(file) ? readStoredText(file, MAX_RECORD_SIZE)?.trim() : undefined
  return name !== undefined && isProjectName(name) ? name : undefined
}

export function writeStoreName({ hub, run }: StoreOwner & { readonly run: RunFolder }): void {
  if (hub.store !== undefined || run.data === run.path) return
  prepareRunFolder(run)
  writePrivateFile(storeNameFile(hub.folder), `${basename(run.data)}\n`)
}

/** While this file exists in a store's folder, the `.plenum` that it names still has old copies of the store's files. */
export function movedFromFile(data: string): string {
  return join(data, 'moved-from')
}

/** Returns a value for `store` that no other hub on this machine has. */
export function newStoreName(hubName: string): string {
  return `${hubName.slice(0, 50)}-${randomBytes(4).toString('hex')}`
}

/** The store of a checkout that does not share the one in plenum.yaml. */
function separateName({ folder, store }: StoreOwner['hub']): string {
  return `${store}.${createHash('sha256').update(realPath(folder)).digest('hex').slice(0, 8)}`
}

export function withSeparateStore(hub: Hub, config: ConfigFolder): Hub {
  const store = hub.store && separateName(hub)
  return store && existsSync(join(config.namedStores, store)) ? withSettings(hub, { store }) : hub
}

/** Gives this folder an empty store of its own, and returns its path. */
export function createSeparateStore(owner: StoreOwner): string {
  const name = separateName(owner.hub)
  const path = join(owner.config.namedStores, name)
  claimStore(owner, name)
  makePrivateFolder(path)
  return path
}

/** Returns the folders of all embedded servers under `folder`. */
export function homesIn(folder: string): string[] {
  const others = join(folder, 'environments')
  return [folder, ...(existsSync(`${others}/`) ? readdirSync(others) : []).map((name) => join(others, name))]
}

/** Returns whether the embedded server folder `home` contains a store. */
export function hasStore(home: string): boolean {
  return ['store.json', 'data.mdb'].some((file) => existsSync(join(home, 'vault', file)))
}

/**
 * Rejects symlinks that point into a named store (`store: NAME`). A repository could otherwise use a committed symlink
 * to access that store without the user's consent.
 */
function refuseLinks(local: string, { namedStores }: ConfigFolder): void {
  if (!existsSync(local) || !existsSync(namedStores)) return
  const root = realPath(namedStores)
  const link = homesIn(local)
    .flatMap((home) => ['', 'vault', 'vault/data.mdb'].map((path) => join(home, path)))
    .find((path) => isInside(root, realPath(path)))
  if (link !== undefined)
    throw new CommandError('store-untrusted', `${link} is a symlink into ${namedStores}`, {
      hint: 'remove the symlink and set `store` in plenum.yaml instead',
    })
}

/** @throws {CommandError} if this folder is not allowed to use the store that it names */
export function requireStoreConsent(owner: StoreOwner): void {
  const location = locateStores(owner)
  if (location.kind !== 'untrusted') return
  throw new CommandError('store-untrusted', describeUntrusted(owner, location.name), {
    hint: [
      `if this is the same hub (a copy, a second clone or a worktree), run ${plenum('up')} to share the store (pass --trust when not running in a terminal)`,
      `for a separate, empty store, ${owner.hub.store === undefined ? 'delete .plenum/store' : 'change `store` in plenum.yaml'}`,
    ].join('\n'),
  })
}

export function describeUntrusted({ hub, config }: StoreOwner, name: string): string {
  const folders = consentsFor(config, name)
    .map(([, { folder }]) => folder)
    .toSorted()
  const file = hub.store === undefined ? '.plenum/store' : 'plenum.yaml'
  return `${file} specifies the store ${name}, which belongs to ${folders.join(', ') || 'another folder'}`
}

export function allowStore({ hub, config }: StoreOwner, name: string): void {
  recordConsent(config, requestOf(hub.folder, name), new Date(), folderIdOf(hub.folder))
}

/** Updates the path and ID in the folder's consent, so that a later folder at the old path does not get the store. */
export function updateStoreConsent({ hub: { folder }, config }: StoreOwner, name: string): void {
  const own = ownConsents(config, folder, name)
  const [path, id] = [realPath(folder), folderIdOf(folder)]
  const [, record] = own.find(([, one]) => one.folder === path) ?? own[0] ?? []
  if (record === undefined) return
  if (record.folder !== path || record.folderId !== id)
    recordConsent(config, requestOf(folder, name), new Date(Date.parse(record.acceptedAt) || Date.now()), id)
  for (const [file, old] of own) if (old.folder !== path) rmSync(file, { force: true })
}

/**
 * Allows this hub folder to use the new store `name`. Also removes any permission that other hub folders had for an
 * earlier store of the same name. Call this before creating the store's folder.
 */
export function claimStore(owner: StoreOwner, name: string): void {
  for (const [file, { folder }] of consentsFor(owner.config, name))
    if (folder !== realPath(owner.hub.folder)) rmSync(file, { force: true })
  allowStore(owner, name)
  makePrivateFolder(owner.config.namedStores)
}

/** Creates `.plenum`, and the folder of the hub's stores. @throws {CommandError} */
export function prepareStoreFolder(owner: StoreOwner & { readonly run: RunFolder }): void {
  requireUnix('the embedded server')
  requireStoreConsent(owner)
  const { run } = owner
  prepareRunFolder(run)
  if (!existsSync(run.data)) claimStore(owner, basename(run.data))
  makePrivateFolder(run.data)
}

/** Creates the folders that an embedded server needs. @throws {CommandError} */
export function prepareHome(owner: StoreOwner & { readonly run: RunFolder }): void {
  prepareStoreFolder(owner)
  makePrivateFolder(owner.run.home)
}

function consentsFor(config: ConfigFolder, name: string): [file: string, ConsentRecord][] {
  return [...readConsents(config)].filter(([, { target }]) => target === targetOf(name))
}

/** Returns the consents that were given to this folder, at its present path or an earlier one. */
function ownConsents(config: ConfigFolder, folder: string, name: string): [file: string, ConsentRecord][] {
  const id = folderIdOf(folder)
  const path = isRecorded(config, requestOf(folder, name)) ? realPath(folder) : undefined
  return consentsFor(config, name).filter(([, one]) => one.folder === path || (id !== undefined && one.folderId === id))
}

function requestOf(folder: string, name: string): ConsentRequest {
  return { folder, kind: 'store', target: targetOf(name), sends: [] }
}

function targetOf(name: string): string {
  return `the embedded store ${name}`
}
