/**
 * Decides where a hub's embedded stores are located: in `.plenum`, or in the user's data folder if `store: NAME` is
 * set.
 *
 * Invariant: a hub folder can use an existing named store only with the user's consent, because an untrusted
 * plenum.yaml could name any store. The folder that creates the store gets consent automatically. Consent is recorded
 * per hub folder, in the user's configuration folder. Without consent, the hub's paths point to its own `.plenum`, and
 * any attempt to use the named store fails. Consent follows a moved folder, which is recognised by its ID in the file
 * system and never by its contents.
 */
import { createHash, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { requireUnix } from '../../base/system/platform.ts'
import { folderIdOf } from '../../base/system/folder-id.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { makePrivateFolder } from '../../base/system/private-files.ts'
import { isInside, realPath } from '../../base/system/programs.ts'
import type { Hub } from '../../hub/index.ts'
import type { ConfigFolder } from './config-folder.ts'
import { type ConsentRecord, isRecorded, readConsents, recordConsent } from './consent-records.ts'
import type { ConsentRequest } from './consent.ts'
import { prepareRunFolder, type RunFolder, runPath } from './run-folder.ts'
import { withSettings } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface StoreOwner {
  readonly hub: Pick<Hub, 'folder' | 'store'>
  readonly config: ConfigFolder
}

/**
 * The location of a hub's stores. `folder` is the folder in use, and `named` is the folder that the `store` setting
 * refers to.
 */
export type StoreLocation =
  | { readonly kind: 'local'; readonly folder: string }
  | {
      /**
       * `unmoved`: plenum.yaml now sets `store`, but the data is still in `.plenum`. `untrusted`: the user has not
       * allowed this hub folder to use the named store.
       */
      readonly kind: 'named' | 'unmoved' | 'untrusted'
      readonly folder: string
      readonly name: string
      readonly named: string
    }

/**
 * Returns the location of the hub's stores. Writes nothing.
 * @throws {CommandError} if `.plenum` is a link to a named store
 */
export function locateStores({ hub: { folder, store: name }, config }: StoreOwner): StoreLocation {
  const local = runPath(folder)
  refuseLinks(local, config)
  if (name === undefined) return { kind: 'local', folder: local }
  const named = join(config.namedStores, name)
  const exists = existsSync(named)
  if (exists && (isRecorded(config, requestOf(folder, name)) || ownConsents(config, folder, name).length > 0))
    return { kind: 'named', folder: named, name, named }
  if (homesIn(local).some(hasStore)) return { kind: 'unmoved', folder: local, name, named }
  return exists ? { kind: 'untrusted', folder: local, name, named } : { kind: 'named', folder: named, name, named }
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

/** @throws {CommandError} if plenum.yaml specifies a store that this folder is not allowed to use */
export function requireStoreConsent(owner: StoreOwner): void {
  const location = locateStores(owner)
  if (location.kind !== 'untrusted') return
  throw new CommandError('store-untrusted', describeUntrusted(owner.config, location.name), {
    hint: [
      `if this is the same hub (a copy, a second clone or a worktree), run ${plenum('up')} to share the store (pass --trust when not running in a terminal)`,
      'for a separate, empty store, change `store` in plenum.yaml',
    ].join('\n'),
  })
}

export function describeUntrusted(config: ConfigFolder, name: string): string {
  const folders = consentsFor(config, name)
    .map(([, { folder }]) => folder)
    .toSorted()
  return `plenum.yaml specifies the store ${name}, which belongs to ${folders.join(', ') || 'another folder'}`
}

export function allowStore({ hub, config }: StoreOwner, name: string): void {
  recordConsent(config, requestOf(hub.folder, name), new Date(), folderIdOf(hub.folder))
}

/** Updates the path and ID in the folder's consent, so that a later folder at the old path does not get the store. */
export function updateStoreConsent({ hub: { folder, store: name }, config }: StoreOwner): void {
  if (name === undefined) return
  const own = ownConsents(config, folder, name)
  const [path, id] = [realPath(folder), folderIdOf(folder)]
  const [, record] = own.find(([, one]) => one.folder === path) ?? own[0] ?? []
  if (record === undefined) return
  if (record.folder !== path || record.folderId !== id)
    recordConsent(config, requestOf(folder, name), new Date(Date.parse(record.acceptedAt) || Date.now()), id)
  for (const [file, old] of own) if (!existsSync(old.folder)) rmSync(file, { force: true })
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
  const { hub, run } = owner
  prepareRunFolder(run)
  if (hub.store !== undefined && !existsSync(run.data)) claimStore(owner, hub.store)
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
