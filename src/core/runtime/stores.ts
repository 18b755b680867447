/**
 * Maps embedded environments to stores. The hub's first environment uses `vault`, and each other environment
 * has a store in `environments`. Older releases had no `stores.json` and used the first store for all
 * environments. After an upgrade, each of the other environments starts with a copy of that shared store.
 *
 *   stores.json   {"format":"plenum-stores","version":1,"first":"dev","copies":["staging"]}
 *
 * Invariant: the file is written before any store that it describes, and `first` never changes. Adding or reordering
 * environments in plenum.yaml therefore never gives one environment the secrets of another.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredRecord } from '../../base/text/index.ts'

export interface Stores {
  /** The environment whose store is `vault`. */
  readonly first: string
  /** The environments that used to share the first environment's store and do not have a separate store yet. */
  readonly copies: readonly string[]
}

const FORMAT = 'plenum-stores'
const VERSION = 1

/**
 * Assigns stores for a hub that has no `stores.json` yet. `isShared` is true if the hub already has a store from an
 * older release. Pure.
 */
export function decideStores(embedded: readonly string[], isShared: boolean): Stores {
  const first = embedded.includes('dev') ? 'dev' : (embedded[0] ?? 'dev')
  return { first, copies: isShared ? embedded.filter((name) => name !== first) : [] }
}

/**
 * Returns the hub's store assignment without writing anything. `embedded` lists the embedded environments in the order
 * of plenum.yaml.
 * @throws {CommandError}
 */
export function findStores(runPath: string, embedded: readonly string[]): Stores {
  // Check for the store first, and read `stores.json` second. A store without `stores.json` is assumed to come from an
  // older release. A concurrent process creates `stores.json` before the store, so this order never misidentifies a
  // newly created store.
  const isShared = existsSync(join(runPath, 'vault', 'store.json'))
  return readStores(runPath) ?? decideStores(embedded, isShared)
}

/**
 * Returns whether the environment still uses a store from an older release. Such a store contains the values of several
 * environments.
 */
export function isMixed(runPath: string, { copies }: Stores, environment: string): boolean {
  return copies.includes(environment) || (copies.length > 0 && !existsSync(fileIn(runPath)))
}

/** Writes `stores.json` if it does not exist. Must be called before a store is created. */
export function ensureStoresFile(runPath: string, stores: Stores): void {
  if (readStores(runPath) === undefined) writeStores(runPath, stores)
}

/**
 * Records that the environment no longer shares the first environment's store. If the environment's store is deleted
 * later, its replacement starts empty and is not copied from the shared store again.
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
  const stored = readStoredRecord(file)
  if (stored === undefined) return undefined
  const { format, version, first, copies } = stored
  const isSound = format === FORMAT && version === VERSION && typeof first === 'string' && Array.isArray(copies)
  if (isSound) return { first, copies: copies.map(String) }
  throw new CommandError(
    'stores-unreadable',
    `cannot determine which store each environment uses: ${file} is damaged or has an unsupported format`,
    {
      hint: "restore the file from a backup, or use the version of Plenum that wrote it. Plenum does not guess, because a wrong guess would expose one environment's secrets to another",
    },
  )
}
