/** Validates an export's destination and writes the export to it. */
import { existsSync, fchmodSync, fstatSync, lstatSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { descriptorPath } from '../../base/system/descriptor-path.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { writeAtomically } from '../../base/system/atomic-write.ts'
import { isUnignoredByGit, mayBeTracked } from '../../core/entries/env-files.ts'

export interface Permissions {
  readonly overwrite?: boolean | undefined
  readonly allowTracked?: boolean | undefined
  /**
   * Applies when stdout is redirected to a file. If true, the file is checked but its permissions are left unchanged.
   * Default: false.
   */
  readonly dryRun?: boolean | undefined
  readonly processEnv: NodeJS.ProcessEnv
}

/** @throws {CommandError} if it is not safe to write the export to this file. */
export function checkFile(path: string, permissions: Permissions): void {
  const existing = lstatSync(path, { throwIfNoEntry: false })
  if (existing?.isSymbolicLink() === true)
    throw refused(`${path} is a symbolic link`, "specify the link's target, or omit --out to write to a pipe")
  if (existing?.isFile() === false || path.endsWith('/'))
    throw refused(`${path} is not a regular file`, 'specify a regular file, or omit --out to write to a pipe')
  if (!existsSync(dirname(path))) throw refused(`the folder ${dirname(path)} does not exist`, 'create it first')
  checkGit(join(realpathSync(dirname(path)), basename(path)), permissions)
  if (existing !== undefined && permissions.overwrite !== true)
    throw refused(`${path} already exists`, 'choose another name, or pass --overwrite')
}

/** Writes the file atomically with mode 0600. Never follows a symlink, even one created after `checkFile` ran. */
export function writeExport(path: string, text: Sensitive<string>, { overwrite = false }: Permissions): void {
  const exclusive = { mode: 0o600, flag: 'wx' }
  writeAtomically(path, (temporary) => {
    writeFileSync(temporary, `${text.reveal()}\n`, { ...exclusive, flush: true })
    if (!overwrite) writeFileSync(path, '', exclusive)
    renameSync(temporary, path)
  })
}

/**
 * If stdout is redirected to a file, protects that file as `--out` would: checks that git will not track it, and sets
 * its mode to 0600.
 * @throws {CommandError}
 */
export async function protectRedirection(descriptor: number, permissions: Permissions): Promise<void> {
  const stats = fstatSync(descriptor)
  if (!stats.isFile() || stats.nlink === 0) return
  const path = await descriptorPath(descriptor)
  if (path !== undefined) checkGit(path, permissions)
  else if (permissions.allowTracked !== true)
    throw refused(
      'stdout is redirected to a file, and Plenum cannot check whether git would track that file',
      'use --out FILE',
    )
  if (permissions.dryRun !== true) fchmodSync(descriptor, 0o600)
}

function checkGit(path: string, { allowTracked = false, processEnv }: Permissions): void {
  if (allowTracked) return
  const hint = 'choose a file outside the repository or one that git ignores, or pass --allow-tracked'
  if (mayBeTracked(path, processEnv))
    throw refused(`${path} is tracked by git, or its git status could not be determined`, hint)
  if (isUnignoredByGit(path, processEnv)) throw refused(`git would track ${path}`, hint)
}

export function refused(reason: string, hint: string): CommandError {
  return new CommandError('export-refused', `${reason}; nothing was exported`, { hint })
}
