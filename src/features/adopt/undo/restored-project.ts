/** Applies the undo records of an adoption to the project in memory, wherever its folder is today. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { decodeText } from '../../../base/text/index.ts'
import { type EnvironmentOptions, HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import type { SkippedChange } from '../../../sources/clean-up/index.ts'
import { restoredOrAppended } from '../../../sources/clean-up/restore.ts'
import type { UndoRecord } from '../../../sources/clean-up/undo-record.ts'
import { locateAirflow } from '../project/locate.ts'
import { modeOfDeleted, NEW_FILE, Project } from '../project/project.ts'

/** Returns the current location of each absolute path in the records. The folder may have moved. */
export function relocator(folder: string, records: readonly UndoRecord[]): (path: string) => string {
  const names = new Map(records.flatMap(({ files }) => files.map(({ path, shown }) => [path, shown] as const)))
  return (path) => resolve(folder, names.get(path) ?? path)
}

function mayBeMissing({ shown, hunks }: UndoRecord['files'][number]): boolean {
  return shown.endsWith('.env') || modeOfDeleted(hunks.flatMap(({ names }) => names)) !== undefined
}

/**
 * Returns the project with the restored files as its draft, and the later edits that are in the way. `records` are
 * sorted newest first.
 */
export function restoredProject(
  folder: string,
  { hub }: OpenHub,
  records: readonly UndoRecord[],
  options: EnvironmentOptions,
): { project: Project; blocked: SkippedChange[] } {
  const blocked: SkippedChange[] = []
  const project = new Project(folder, locateAirflow(folder, options)[0], options, hub.airflow.version)
  for (const { files, digests } of records)
    for (const file of files.filter((one) => existsSync(project.at(one.shown)) || mayBeMissing(one)))
      project.draft.attempt(file.shown, () => {
        const { text, left } = restoredOrAppended(project.drafted(file.shown).toString('latin1'), file, digests)
        // A plenum.yaml that adopt created is simply kept if it was edited.
        for (const one of left)
          if (file.shown !== HUB_FILE || !one.names.includes(NEW_FILE))
            blocked.push({ where: file.shown, text: one.text })
        project.draft.write(file.shown, decodeText({ bytes: Buffer.from(text, 'latin1'), shown: file.shown }))
      })
  return { project, blocked }
}
