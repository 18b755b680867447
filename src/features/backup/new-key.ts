/** Creates the age key for a first backup. Never replaces a file, and keeps the key away from git and the backups. */
import { existsSync, lstatSync, realpathSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { newAgeKey } from '../../base/encryption/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { requireWritable } from '../../base/system/atomic-write.ts'
import { flush } from '../../base/system/flush.ts'
import { requireUnix } from '../../base/system/platform.ts'
import { isInside } from '../../base/system/programs.ts'
import { isUnignoredByGit } from '../../core/entries/env-files.ts'
import { isInRepository } from '../../core/runtime/find-python.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type BackupPlaceOptions, placeOf } from './find.ts'

/** Writes a private key in age's own file format, and returns its public key. @throws {CommandError} */
export async function createBackupKey(
  hub: OpenHub,
  file: string,
  options: BackupPlaceOptions & { readonly dryRun?: boolean | undefined },
): Promise<string> {
  requireUnix('creating a private key')
  const path = checkedPath(hub, resolve(file), placeOf(hub, options).address)
  const { recipient, keyFile } = await newAgeKey()
  if (options.dryRun === true) return recipient
  writeFileSync(path, keyFile.reveal(), { mode: 0o600, flag: 'wx', flush: true })
  flush(dirname(path), 'folder')
  return recipient
}

function checkedPath({ hub, env }: OpenHub, file: string, destination: string): string {
  requireWritable(file)
  const path = join(realpathSync.native(dirname(file)), basename(file))
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw usageError(
      `${file} already exists`,
      'to use an existing key, pass --recipient with its public key (age1…), which is in a comment in the key file',
    )
  const hint = 'pass --new-key a file outside any repository and outside the backup folder'
  if (isInRepository(hub.folder, path) || isUnignoredByGit(path, env.all()))
    throw usageError(`refusing to write a private key into a project or repository: ${path}`, hint)
  if (isInside(existsSync(destination) ? realpathSync.native(destination) : destination, path))
    throw usageError(`refusing to write the private key next to the backups that it decrypts: ${path}`, hint)
  return path
}
