/**
 * Small JSON files with backup state. They are stored in `.plenum`, or next to a local Vault's store.
 * Each environment has one file of each kind. The files contain no secrets.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { z } from 'zod'
import { writeDurably } from '../../base/system/private-files.ts'
import { type OpenHub, prepareRecordsFolder, recordsFolder, shown } from '../runtime/open-hub.ts'
import { BackupError } from './errors.ts'
import { FileLimitError, readStoredFile } from '../../base/text/index.ts'
import { parseStoredJson } from '../../base/json/stored.ts'

type Kind = 'destinations' | 'revocations' | 'unfinished-restore'

export function localPath(hub: OpenHub, kind: Kind): string {
  return join(recordsFolder(hub), `${kind}.${hub.environment}.json`)
}

/** Reads a state file. Returns undefined if it does not exist. @throws {BackupError} if the file is damaged */
export function readLocal<T>(hub: OpenHub, kind: Kind, schema: z.ZodType<T>): T | undefined {
  const path = localPath(hub, kind)
  if (!existsSync(path)) return undefined
  try {
    return schema.parse(parseStoredJson(readStoredFile(path).toString()))
  } catch (cause) {
    if (cause instanceof FileLimitError) throw new BackupError('backup-format', cause.message, cause)
    throw new BackupError(
      'backup-format',
      `${shown(path)} is unreadable, damaged, or was written by a newer version of Plenum`,
      cause,
    )
  }
}

export function writeLocal(hub: OpenHub, kind: Kind, content: object): void {
  prepareRecordsFolder(hub)
  writeDurably(localPath(hub, kind), `${JSON.stringify({ version: 1, ...content })}\n`)
}

export function removeLocal(hub: OpenHub, kind: Kind): void {
  rmSync(localPath(hub, kind), { force: true })
}
