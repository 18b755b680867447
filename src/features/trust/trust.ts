/**
 * Lists and removes trust approvals. An approval lets Plenum connect to a server, or run a command, that is named in a
 * folder's files.
 */
import { existsSync, rmSync } from 'node:fs'
import { folderIdOf } from '../../base/system/folder-id.ts'
import { isInside, realPath } from '../../base/system/programs.ts'
import { configFolder } from '../../core/runtime/config-folder.ts'
import { type ConsentRecord, readConsents } from '../../core/runtime/consent-records.ts'

export function listConsents(env: NodeJS.ProcessEnv): ConsentRecord[] {
  return inOrder([...readConsents(configFolder({ env })).values()])
}

/**
 * Removes and returns the consent records of `folder` and its subfolders. Works even if the folder has been deleted.
 */
export function withdrawConsents(folder: string, env: NodeJS.ProcessEnv, dryRun = false): ConsentRecord[] {
  const root = realPath(folder)
  const id = existsSync(root) ? folderIdOf(root) : undefined
  const found = [...readConsents(configFolder({ env }))].filter(
    ([, record]) => isInside(root, record.folder) || (id !== undefined && record.folderId === id),
  )
  if (!dryRun) for (const [file] of found) rmSync(file, { force: true })
  return inOrder(found.map(([, record]) => record))
}

function inOrder(records: readonly ConsentRecord[]): ConsentRecord[] {
  return records
    .map(({ folder, target, sends, acceptedAt }) => ({ folder, target, sends, acceptedAt }))
    .toSorted((a, b) => a.folder.localeCompare(b.folder, 'en') || a.target.localeCompare(b.target, 'en'))
}
