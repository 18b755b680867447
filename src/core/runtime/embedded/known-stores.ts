/**
 * Remembers which embedded stores a hub has, so that Plenum can detect a missing store. The records are files in the
 * user's configuration folder and contain no secrets. There is one record per hub folder, and one per store name.
 * Several hub folders may share a store.
 */
import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { makePrivateFolder, writePrivateFile } from '../../../base/system/private-files.ts'
import { realPath } from '../../../base/system/programs.ts'
import { readStoredRecord } from '../../../base/text/index.ts'
import type { ConfigFolder } from '../config-folder.ts'

export interface KnownStores {
  /**
   * The name of the hub. A different hub may later use the same folder. Comparing names keeps Plenum from reporting the
   * old hub's store as missing.
   */
  readonly hub: string
  /** The folder that contains the hub's stores. */
  readonly folder: string
  /** The ID of each environment's store. */
  readonly stores: Readonly<Record<string, string>>
}

/** A hub's folder, or the name of a store. */
export type RecordKey = { readonly folder: string } | { readonly name: string }

const STORED = z.object({
  version: z.literal(1),
  hub: z.string(),
  folder: z.string(),
  stores: z.record(z.string(), z.string()),
})

/**
 * Reads the list of a hub's known stores. Returns undefined if the file is missing, damaged or has another format
 * version. The next server start then rewrites the file.
 */
export function readKnownStores(config: ConfigFolder, key: RecordKey): KnownStores | undefined {
  return STORED.safeParse(readStoredRecord(fileOf(config, key))).data
}

/**
 * Writes the list of a hub's known stores, or deletes it if `known` is undefined.
 * @throws {CommandError}
 */
export function writeKnownStores(config: ConfigFolder, key: RecordKey, known: KnownStores | undefined): void {
  if (known === undefined) return rmSync(fileOf(config, key), { force: true })
  const { hub, folder, stores } = known
  makePrivateFolder(config.knownStores)
  writePrivateFile(fileOf(config, key), `${JSON.stringify({ version: 1, hub, folder, stores }, undefined, 2)}\n`)
}

function fileOf({ knownStores }: ConfigFolder, key: RecordKey): string {
  const text = 'name' in key ? key.name : realPath(key.folder)
  return join(knownStores, `${createHash('sha256').update(text).digest('hex')}.json`)
}
