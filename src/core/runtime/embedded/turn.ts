/**
 * Makes commands run one at a time while a store's server is stopped. The command that holds the store's lock (its
 * "turn") may start the server, issue credentials and stop the server again. Other commands must not use that server,
 * because it can stop at any moment.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { requireUnix } from '../../../base/system/platform.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { makePrivateFolder } from '../../../base/system/private-files.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { StoreError } from '../../../server/storage/errors.ts'
import { acquireLock, isLocked, type Lock } from '../../../server/storage/lock.ts'
import { type Observer, warn } from '../observer.ts'
import { type OpenHub, prepareRecordsFolder, recordsFolder } from '../open-hub.ts'
import { movedFromFile, prepareHome, requireStoreConsent } from '../store-location.ts'

export interface Waiting {
  readonly observer: Observer
  readonly signal?: AbortSignal | undefined
}

/** How long to wait for the lock. Long enough for another command to apply a large hub. */
const TURN_MS = 300_000
/** How long to wait for the lock before telling the user. */
const QUIET_MS = 3000
const POLL_MS = 25

/** The locks held in the current async context, keyed by lock file, so that nested calls do not deadlock. */
const turns = new AsyncLocalStorage<ReadonlyMap<string, { isOver: boolean }>>()

/** Returns whether another command holds the store's lock. Writes nothing. */
export function isOthersTurn(hub: OpenHub): boolean {
  return !isOwnTurn(hub) && isLocked(lockOf(hub))
}

/** Returns whether a command is waiting for the store's lock. */
export function isTurnWanted(hub: OpenHub): boolean {
  return isLocked(wantedMarkOf(hub))
}

/**
 * Waits until no other command holds the store's lock. Call this before moving a stopped server's files.
 * @throws {CommandError} if the wait times out
 */
export async function waitForOthersTurn(hub: OpenHub, waiting: Waiting): Promise<void> {
  if (isOthersTurn(hub)) await inTurn(hub, waiting, async () => undefined)
}

/** Runs `work` while holding the store's lock. @throws {CommandError} if waiting for the lock times out */
export async function inTurn<T>(hub: OpenHub, waiting: Waiting, work: () => Promise<T>): Promise<T> {
  if (isOwnTurn(hub)) return work()
  waiting.signal?.throwIfAborted()
  if (hub.target.kind === 'service') requireUnix('the Vault service')
  if (hub.target.kind === 'service') prepareRecordsFolder(hub)
  else await prepareStart(hub, waiting)
  const lock = tryLock(lockOf(hub)) ?? (await waitMarked(hub, waiting))
  const turn = { isOver: false }
  try {
    return await turns.run(new Map(turns.getStore()).set(lockOf(hub), turn), work)
  } finally {
    turn.isOver = true
    lock.release()
  }
}

/** Creates the folders that the embedded server needs, after moving its stores out of `.plenum` if they are there. */
export async function prepareStart(hub: OpenHub, waiting: Waiting): Promise<void> {
  const { run, config } = hub
  if (run.data === run.path || existsSync(movedFromFile(run.data))) {
    requireUnix('the embedded server')
    requireStoreConsent(hub)
    const { moveStores } = await import('./move-store.ts')
    makePrivateFolder(config.namedStores)
    const lock = await waitForLock(join(config.namedStores, '.moving.lock'), waiting)
    await moveStores(hub, waiting.observer).finally(() => lock.release())
  }
  prepareHome(hub)
}

/**
 * Waits for the store's lock. While it waits, this function holds a second lock, `waiting.lock`, which tells `plenum
 * ui` to release the store. Only one waiting command holds `waiting.lock` at a time.
 */
async function waitMarked(hub: OpenHub, waiting: Waiting): Promise<Lock> {
  let mark: Lock | undefined
  try {
    return await waitForLock(lockOf(hub), waiting, () => (mark ??= tryLock(wantedMarkOf(hub))))
  } finally {
    mark?.release()
  }
}

async function waitForLock(path: string, { observer, signal }: Waiting, beforeTry?: () => unknown): Promise<Lock> {
  const wait = (waitMs: number) =>
    waitUntil({ waitMs, intervalMs: POLL_MS, signal }, () => {
      beforeTry?.()
      return tryLock(path)
    })
  const soon = await wait(QUIET_MS)
  if (soon !== undefined) return soon
  const hint = 'the other command may be waiting for input in another terminal'
  warn(observer, 'waiting for another plenum command that is using the store', hint)
  const lock = await wait(TURN_MS)
  if (lock !== undefined) return lock
  throw new CommandError('store-locked', `another plenum command is still using the store (${path})`, { hint })
}

export function tryLock(path: string): Lock | undefined {
  try {
    return acquireLock(path)
  } catch (error) {
    if (error instanceof StoreError && error.code === 'store-locked') return undefined
    throw error
  }
}

export function isOwnTurn(hub: OpenHub): boolean {
  return turns.getStore()?.get(lockOf(hub))?.isOver === false
}

function locksOf(hub: OpenHub): string {
  return hub.target.kind === 'service' ? recordsFolder(hub) : hub.run.home
}

function lockOf(hub: OpenHub): string {
  return join(locksOf(hub), 'starting.lock')
}

function wantedMarkOf(hub: OpenHub): string {
  return join(locksOf(hub), 'waiting.lock')
}
