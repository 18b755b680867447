/**
 * Drafts the edits that remove imported values from the project's files. The edits are written only after the import is
 * verified, so this module can assume that the import succeeds.
 */
import { basename } from 'node:path'
import { textOf } from '../model/compose.ts'
import { formatOf } from '../model/settings.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import {
  caselessKey,
  filesToEdit,
  isSameData,
  planFinish,
  podFilesIn,
  readingCode,
} from '../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../sources/dags/facts.ts'
import { valueAt } from '../../../hub/value.ts'
import { type FoundEntry, type ImportedEntry, readServices, type TextFile } from '../../../sources/read/index.ts'
import { addressOf } from '../../../core/plan/index.ts'
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import { decodeText } from '../../../base/text/index.ts'
import { declaredEntries, diskFilesWith, type OpenedImport, variablesIn } from '../../import/index.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { isFreshExport } from '../survey/database.ts'
import { namesOf, selectEntries } from '../survey/entries.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import type { UnmovedEntry } from '../model/movable.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { readSecretVersions, readVersions, type VaultClient } from '../../../vault/index.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { lineEndOf } from '../../../base/text/edit.ts'
import { append } from '../../../base/collections/groups.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { NotEditable, setValue } from '../../../hub/index.ts'
import { withoutVariables } from '../env/model/env-lines.ts'

/**
 * Drafts the removal of imported values from their files. Returns the IDs of the connections and variables that cannot
 * be removed, and adds notes that tell the user why.
 */
export function removeLeftovers(
  project: Project,
  opened: OpenedImport,
  { hub }: OpenHub,
  {
    code,
    superseded,
    leaving,
  }: {
    readonly code: readonly CodeFile[]
    readonly superseded: readonly ImportedEntry[]
    readonly leaving: readonly string[]
  },
): string[] {
  const { draft } = project
  const shared = project.deployment.chart?.shared.map((path) => project.at(path)) ?? []
  const isShared = ({ origins }: ImportedEntry): boolean =>
    origins.some(({ place }) => 'file' in place && shared.includes(place.file))
  const all = [...opened.selection.entries, ...superseded]
  const entries = all.filter((entry) => !isShared(entry))
  const kept = all.filter(isShared)
  for (const { id, origins } of kept)
    draft.remarks.push({
      where: origins[0]?.where ?? '',
      text: `${id} was not removed because other releases use this file`,
      isDetail: true,
    })
  const declared = declaredEntries(hub)
  const drafted = (path: string): TextFile => project.draftedFile(project.pathOf(path))
  const values = project.deployment.kind === 'helm' ? project.deployment.files : []
  const paths = [...filesToEdit(entries), ...[...project.settings, ...values].map((path) => project.at(path))]
  const disk = diskFilesWith(new Map())
  const composeFiles = (project.composeFiles() ?? []).flatMap((path) => disk.read(path) ?? [])
  const reading = readingCode(code).map(({ path, text }) => ({ path: project.at(path), text }))
  const pathOf = ({ kind, id }: ImportedEntry): string =>
    `${hub.vault.mount}/${declared.get(addressOf(kind, id))?.path ?? ''}`
  const { files, left, byHand } = planFinish({
    entries,
    isProven: () => true,
    pathOf,
    imported: opened.readings,
    key: fingerprintKey(),
    readers: {
      services: readServices(composeFiles, { env: project.env, files: disk, airflowServices: project.airflowServices }),
      code: variablesIn(reading),
      podFiles: podFilesIn(code.filter(({ path }) => !project.deployment.files.includes(path))),
      moved: [],
    },
    texts: {
      mode: 'remove',
      leaving,
      files: new Map(paths.map((path) => [path, drafted(path)])),
      readers: project.settings.filter((path) => formatOf(path) !== undefined).map((path) => project.draftedFile(path)),
      reread: opened.reread,
    },
  })
  const isEdited = draft.attempt('clean-up', () => {
    for (const { shown, after, notes, names } of files) {
      for (const entry of entries)
        for (const name of namesOf(entry)) if (names.includes(name)) project.noteMove(shown, name, pathOf(entry))
      draft.write(shown, decodeText({ bytes: after.reveal(), shown }))
      draft.remarks.push(...notes.map((text) => ({ where: shown, text })))
    }
  })
  const gone = new Set([...emptyExports(project, opened, code), ...dropFromAstroSettings(project, opened)])
  const stay = left.filter(({ reason }) => reason !== 'gone')
  const manual = byHand.filter(({ where: [first = ''] }) => !gone.has(first))
  for (const { where, name, id, text } of stay)
    draft.remarks.push({ where, text: `${name ?? id} was not removed: ${text}`, isDetail: true })
  for (const { where, text } of manual) draft.remarks.push({ where: where[0] ?? '', text })
  const ids = new Set([...stay.map(({ id }) => id), ...manual.flatMap((one) => one.ids)])
  const copies = [...kept, ...entries.filter(({ id }) => ids.has(id) || !isEdited)]
  return copies.flatMap(({ kind, id }) => (kind === 'secret' ? [] : id))
}

/** Returns the entries that changed in Vault after the import, and whose files still have the imported value. */
export async function supersededEntries(
  survey: Survey,
  held: readonly UnmovedEntry[],
  { observer, signal }: OperationOptions,
): Promise<ImportedEntry[]> {
  const changed = new Set(held.filter(({ reason }) => reason === 'in-vault').map(caselessKey))
  if (changed.size === 0) return []
  const { sources, early } = survey
  const { entries } = selectEntries({ ...survey, readings: sources.readings }, (one) => changed.has(caselessKey(one)))
  const declared = declaredEntries(early.hub)
  const isSaved = await withVault({
    hub: early,
    observer,
    work: (_, client) =>
      mapBounded(entries, client.pace, async ({ kind, id, data }) => {
        const path = declared.get(addressOf(kind, id))?.path
        return path !== undefined && wasInVault(early, client, { path, data }, signal)
      }),
  })
  return entries.filter((_, index) => isSaved[index])
}

/** Checks whether any version of the entry has this value. */
export async function wasInVault(
  { hub }: OpenHub,
  client: VaultClient,
  old: Pick<FoundEntry, 'data'> & { readonly path: string },
  signal: AbortSignal,
): Promise<boolean> {
  const stored = await readSecretVersions(client, hub.vault.mount, old.path, signal)
  const { found } = await readVersions(client, hub.vault.mount, old.path, stored?.versions ?? [], signal)
  return found.some(({ data }) => isSameData(data, old.data))
}

/** A chart's only exports are those that the user made for adopt, and no rollback needs them. */
export function emptyFreshExports(project: Project, opened: OpenedImport): void {
  emptyExports(project, opened, [])
}

/** Groups a source's entries by file. The returned `isMoved` checks whether an entry will be in Vault. */
function byFile(
  { readings, selection }: OpenedImport,
  wanted: FoundEntry['origin']['source'],
): { files: Map<string, FoundEntry[]>; isMoved: (found: FoundEntry) => boolean } {
  const moved = new Set(selection.entries.flatMap(({ origins }) => origins))
  const files = new Map<string, FoundEntry[]>()
  for (const found of readings.flatMap((one) => (one.source === wanted ? one.found : [])))
    if ('file' in found.origin.place) append(files, found.origin.place.file, found)
  return { files, isMoved: ({ origin }) => moved.has(origin) }
}

/**
 * Removes the imported entries from export files, and returns their locations. The files are
 * not deleted, because scripts may still load them into Airflow.
 */
function emptyExports(project: Project, opened: OpenedImport, code: readonly CodeFile[]): string[] {
  // Keep the exports if anything in them could not be read, because those values are not in Vault.
  const findings = opened.readings.flatMap((one) => (one.source === 'airflow-export' ? one.findings : []))
  if (findings.some(({ severity }) => severity === 'error')) return []
  const { files, isMoved } = byFile(opened, 'airflow-export')
  const defaults = new Set(opened.selection.leftOut.flatMap(({ where, reason }) => (reason === 'default' ? where : [])))
  const python = readingCode(code).filter(({ path }) => path.endsWith('.py'))
  return [...files].flatMap(([file, found]) => {
    const path = project.pathOf(file)
    const isOpened = python.some(({ text }) => text.includes(basename(file)))
    const isWhole = found.every((one) => isMoved(one) || defaults.has(one.origin.where))
    // An export file that the user created for `plenum adopt` can always be emptied, because its values are still in
    // the database.
    const isFresh = found.every(isFreshExport)
    if (isOpened && !isFresh) return []
    const gone = isFresh || isWhole ? found : found.filter(isMoved)
    const isDone = project.draft.attempt(path, () => {
      const text = project.draft.read(path)
      const empty = path.endsWith('.env') ? '' : `{}${lineEndOf(text)}`
      project.draft.write(
        path,
        gone === found ? empty : gone.reduce((rest, { id }) => withoutEntry(path, rest, id), text),
      )
    })
    return isDone ? gone.map(({ origin }) => origin.where) : []
  })
}

/** @throws {NotEditable} */
function withoutEntry(path: string, text: string, id: string): string {
  const rest = path.endsWith('.env') ? withoutVariables(text, (name) => name === id) : setValue(text, [id], undefined)
  if (rest === text || (path.endsWith('.json') && parseRecord(rest) === undefined))
    throw new NotEditable(`cannot remove only ${id} from this file`)
  return rest
}

/** Removes imported entries from airflow_settings.yaml, and returns their locations. Pools are not changed. */
function dropFromAstroSettings(project: Project, opened: OpenedImport): string[] {
  const { files, isMoved } = byFile(opened, 'airflow-settings')
  return [...files].flatMap(([file, all]) => {
    const [path, found] = [project.pathOf(file), all.filter(isMoved)]
    const isDone = project.draft.attempt(path, () => {
      const yaml = new SharedYaml(project.draft.read(path))
      for (const [kind, key] of [
        ['connection', 'conn_id'],
        ['variable', 'variable_name'],
      ] as const) {
        const ids = new Set(found.flatMap((one) => (one.kind === kind ? one.id : [])))
        yaml.drop(['airflow', `${kind}s`], (item) => ids.has(textOf(valueAt(item, [key]))))
      }
      project.draft.write(path, yaml.text)
    })
    return isDone ? found.map(({ origin }) => origin.where) : []
  })
}
