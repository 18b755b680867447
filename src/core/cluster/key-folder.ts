/**
 * Reads the holders' folder without a private key. `key-set.json` describes its share files. `before-TIME` has the
 * files that a rekey replaced, and `new-TIME` those of a rekey that has not finished. The next rekey renames that to
 * `interrupted-TIME`.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseRecord } from '../../base/json/record.ts'
import type { JsonRecord } from '../../vault/index.ts'
import { KEY_SET, type KeySet } from '../records/key-set.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { clusterPath, readIfExists } from './folder.ts'

export type KeyKind = 'share' | 'root-token'

export const KEY_SET_FILE = 'key-set.json'

export function keyFolderOf({ hub, environment }: OpenHub, dir?: string): string {
  return join(clusterPath({ hub: hub.file, environment, dir }), 'keys')
}

export function keyFilesIn(folder: string, kind: KeyKind): string[] {
  return pathsIn(folder, new RegExp(`^${kind}.*\\.(?:age|pgp)$`))
}

/** Returns the folder, then its subfolders of shares. */
export function shareFolders(folder: string): string[] {
  return [folder, ...pathsIn(folder, /^(?:new|before|interrupted)-\d+T\d+Z$/).reverse()]
}

export function unfinishedRekeys(folder: string): string[] {
  return pathsIn(folder, /^new-\d+T\d+Z$/)
}

/** A damaged or newer file counts as missing. */
export function readKeySet(folder: string): KeySet | undefined {
  const stored = parseRecord(readIfExists(join(folder, KEY_SET_FILE)) ?? '')
  return stored?.['version'] === 1 ? KEY_SET.schema.safeParse(stored as JsonRecord).data : undefined
}

/** Identifies a share or its file. Ignores white space, which copying may change. */
export function keyDigest(text: string): string {
  return createHash('sha256').update(text.replace(/\s/g, '')).digest('hex').slice(0, 16)
}

function pathsIn(folder: string, pattern: RegExp): string[] {
  const names = existsSync(folder) ? readdirSync(folder).sort() : []
  return names.filter((name) => pattern.test(name)).map((name) => join(folder, name))
}
