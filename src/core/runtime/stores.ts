/**
 * Decides which embedded environment uses which store. The hub's first environment has `.plenum/vault`, every other one
 * a store in `.plenum/environments`. In hubs of older versions, which had no `stores.json`, all environments shared the
 * first store: there each other environment begins with a copy of it.
 *
 *   .plenum/stores.json   {"format":"plenum-stores","version":1,"first":"dev","copies":["staging"]}
 *
 * Invariant: the file exists before any store that it describes, and `first` never changes. So no environment gets the
 * secrets of another one because environments were added to plenum.yaml or are in another order there.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { parseRecord } from '../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

export interface Stores {
  /** The environment whose store is `.plenum/vault`. */
  readonly first: string
  /** The environments that shared this store and have none of their own yet. */
  readonly copies: readonly string[]
}

const FORMAT = 'plenum-stores'
const VERSION = 1

/**
 * For a hub that has no `stores.json` yet. `isShared` means that it has a store already, which an older version made.
 * Pure.
 */
export function decideStores(embedded: readonly string[], isShared: boolean): Stores {
  const first = embedded.includes('dev') ? 'dev' : (embedded[0] ?? 'dev')
  return { first, copies: isShared ? embedded.filter((name) => name !== first) : [] }
}

/** Writes nothing. `embedded` has the embedded environments, in the order of plenum.yaml. @throws {CommandError} */
export function findStores(runPath: string, embedded: readonly string[]): Stores {
  // Checked before `stores.json` is read: a process that creates both right now creates that file first.
  const isShared = existsSync(join(runPath, 'vault', 'store.json'))
  return readStores(runPath) ?? decideStores(embedded, isShared)
}

/** Whether the environment's store is still as an older version left it, with the values of several environments. */
export function isMixed(runPath: string, { copies }: Stores, environment: string): boolean {
  return copies.includes(environment) || (copies.length > 0 && !existsSync(fileIn(runPath)))
}

/** Writes `stores.json` if there is none. Has to be called before a store is created. */
export function keepStores(runPath: string, stores: Stores): void {
  if (readStores(runPath) === undefined) writeStores(runPath, stores)
}

/**
 * Records that the environment has its own store. If that store is removed later, the next one begins empty, not as a
 * copy.
 */
export function endSharing(runPath: string, environment: string): void {
  const stores = readStores(runPath)
  if (stores?.copies.includes(environment) !== true) return
  writeStores(runPath, { ...stores, copies: stores.copies.filter((name) => name !== environment) })
}

function fileIn(runPath: string): string {
  return join(runPath, 'stores.json')
}

function writeStores(runPath: string, { first, copies }: Stores): void {
  writePrivateFile(fileIn(runPath), `${JSON.stringify({ format: FORMAT, version: VERSION, first, copies })}\n`)
}

function readStores(runPath: string): Stores | undefined {
  const file = fileIn(runPath)
  if (!existsSync(file)) return undefined
  const { format, version, first, copies } = parseRecord(readStoredFile(file, MAX_RECORD_SIZE).toString()) ?? {}
  const isSound = format === FORMAT && version === VERSION && typeof first === 'string' && Array.isArray(copies)
  if (isSound) return { first, copies: copies.map(String) }
  throw new CommandError('stores-unreadable', `${file} does not say which environment has which store`, {
    hint: 'restore it from a backup, or use the Plenum that wrote it: a guess could give one environment the secrets of another',
  })
}
