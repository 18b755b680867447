/** Checks where an export goes, and writes it there. */
import { existsSync, fchmodSync, fstatSync, lstatSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { writeWhole } from '../../base/system/whole-files.ts'
import { isOpenToGit, mayBeTracked } from '../../core/entries/env-files.ts'

export interface Permissions {
  readonly overwrite?: boolean | undefined
  readonly allowTracked?: boolean | undefined
  readonly processEnv: NodeJS.ProcessEnv
}

/** @throws {CommandError} if the export may not be written to this file. */
export function checkFile(path: string, permissions: Permissions): void {
  const there = lstatSync(path, { throwIfNoEntry: false })
  if (there?.isSymbolicLink() === true)
    throw refused(`${path} is a symbolic link`, 'name the file itself, or leave out --out to write to a pipe')
  if (there?.isFile() === false || path.endsWith('/'))
    throw refused(`${path} is not a regular file`, 'name a file, or leave out --out to write to a pipe')
  if (!existsSync(dirname(path))) throw refused(`the folder ${dirname(path)} does not exist`, 'create it first')
  checkGit(join(realpathSync(dirname(path)), basename(path)), permissions)
  if (there !== undefined && permissions.overwrite !== true)
    throw refused(`${path} exists`, 'choose another name, or pass --overwrite')
}

/** Writes the file whole, with mode 0600. Follows no link, even one that has appeared since `checkFile`. */
export function writeExport(path: string, text: Sensitive<string>, { overwrite = false }: Permissions): void {
  const exclusive = { mode: 0o600, flag: 'wx' }
  writeWhole(path, (beside) => {
    writeFileSync(beside, `${text.reveal()}\n`, { ...exclusive, flush: true })
    if (!overwrite) writeFileSync(path, '', exclusive)
    renameSync(beside, path)
  })
}

/** Gives a file to which the shell has redirected the output the protection of `--out`. @throws {CommandError} */
export function protectRedirection(descriptor: number, permissions: Permissions): void {
  const stats = fstatSync(descriptor)
  if (!stats.isFile() || stats.nlink === 0) return
  const link = `/proc/self/fd/${descriptor}`
  if (existsSync(link)) checkGit(realpathSync(link), permissions)
  else if (permissions.allowTracked !== true)
    throw refused('cannot tell whether git would track the file that the output is redirected to', 'use --out FILE')
  fchmodSync(descriptor, 0o600)
}

function checkGit(path: string, { allowTracked = false, processEnv }: Permissions): void {
  if (allowTracked) return
  const hint = 'write it outside the repository or to a file that git ignores, or pass --allow-tracked'
  if (mayBeTracked(path, processEnv)) throw refused(`${path} is tracked by git, or git cannot tell`, hint)
  if (isOpenToGit(path, processEnv)) throw refused(`git would track ${path}`, hint)
}

export function refused(reason: string, hint: string): CommandError {
  return new CommandError('export-refused', `${reason}; nothing was exported`, { hint })
}
