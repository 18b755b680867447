/**
 * `plenum adopt --undo`: restores every file that adopt changed in a folder, newest run first. The values remain in
 * Vault.
 */
import { existsSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  FinishError,
  type FinishPorts,
  listUndo,
  readUndo,
  undoFinish,
  type UndoIndex,
  type SkippedChange,
  readingCode,
} from '../../../sources/clean-up/index.ts'
import { restoredOrAppended } from '../../../sources/clean-up/restore.ts'
import type { UndoRecord } from '../../../sources/clean-up/undo-record.ts'
import type { Hunk } from '../../../sources/clean-up/text-edit.ts'
import { forgetStarter } from '../../../core/runtime/embedded/on-demand.ts'
import { portsOf, removeRecord } from '../../import/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { type Observer, type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import {
  HUB_FILE,
  type OpenHub,
  openHub,
  shown as shownPath,
  type EnvironmentOptions,
} from '../../../core/runtime/open-hub.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { findRunning } from '../../../core/runtime/embedded/running.ts'
import { writePublicFile } from '../../../base/system/public-files.ts'
import { releaseUnused } from '../project/release-unused.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { projectFolder } from '../project/locate.ts'
import { prepareComparison } from './compare-undone.ts'
import { draftCurrentValues } from './current-values.ts'
import { contentOf } from '../project/journal.ts'
import { isUnreadable, requireAccess } from '../project/permissions.ts'
import { hasOldEnvironment } from '../../../core/runtime/old-wiring.ts'
import { modeOfDeleted, NEW_FILE, Project } from '../project/project.ts'
import { missingRows, readKeptRows, restoreRows } from './restore-rows.ts'
import { relocator, restoredProject } from './restored-project.ts'
import { requireOwnVault } from '../store/own-vault.ts'
import { conflictsInValues, switchedOptions } from './undo-chart.ts'
import { warnOfLostVariables } from '../env/unwired-services.ts'
import { someOf } from '../model/step.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface UndoAdoptionOptions extends EnvironmentOptions, OperationOptions {
  readonly approve: (files: readonly string[], rows: readonly string[]) => Promise<boolean>
  /** Whether `approve` always declines, so that a stopped Vault service can stay stopped. */
  readonly dryRun?: boolean | undefined
  /** The cluster whose database gets its rows back. Default: as in plenum.yaml, or kubectl's current context. */
  readonly kubeContext?: string | undefined
}

export interface UndoneAdoption {
  readonly isApproved: boolean
  readonly files: readonly string[]
  /**
   * The changes that were not undone, because the text was edited after the adoption. Their undo record is kept, so the
   * user can retry.
   */
  readonly left: readonly SkippedChange[]
  /** Set once a chart's values are restored. */
  readonly needsUpgrade?: true
}

const LABEL = 'adopt '

/** Returns the label that ties undo records to one folder, because several checkouts can share a Vault. */
export function recordLabel(folder: string): string {
  return LABEL + resolve(folder)
}

/** Also accepts the records from before the folder moved. */
function isOwnRecord(source: string, folder: string, { target }: OpenHub): boolean {
  if (source === recordLabel(folder)) return true
  if (!source.startsWith(LABEL) || target.kind === 'remote') return false
  return target.kind === 'service' || !existsSync(join(source.slice(LABEL.length), HUB_FILE))
}

/** @throws {CommandError | FinishError | VaultError} */
export async function undoAdoption(given: string, options: UndoAdoptionOptions): Promise<UndoneAdoption> {
  const path = projectFolder(given, options)
  const { observer, signal, approve } = options
  if (!existsSync(join(path, HUB_FILE)))
    throw new FinishError(
      'finish-undo-unknown',
      `${resolve(path)} has no ${HUB_FILE}, so there is no adoption to undo`,
      {
        hint: `run this command in the folder where you ran ${plenum('adopt')}`,
      },
    )
  const hub = openHub({ ...options, hub: path }, observer, 'unchecked')
  requireOwnVault(hub)
  if (hub.target.kind === 'embedded' && (await findRunning(hub.run)) !== undefined)
    throw usageError(
      `cannot undo while the embedded server is running, because the undo may delete ${HUB_FILE}`,
      `stop the server first with ${plenum('down')}`,
    )
  let restored: Project | undefined
  const undone = await withVault({
    hub,
    port: 0,
    observer,
    readOnly: options.dryRun === true,
    async work(_, client) {
      const plain = portsOf(hub, client, undefined, signal)
      const all = (await listUndo(plain.store, signal)).flatMap((one) => (one.kind === 'record' ? one.index : []))
      const records = pendingRecords(all.filter(({ source }) => isOwnRecord(source, path, hub)))
      if (records.length === 0)
        throw new FinishError('finish-undo-unknown', `Vault has no record of an adoption in ${resolve(path)}`, {
          hint: `run this command in the same folder and with the same environment as ${plenum('adopt')}\nin a clone, save its values with ${plenum('export dotenv')} before you pull the undo`,
        })
      const since = Math.min(...records.map(({ createdAt }) => createdAt))
      if (
        all
          .filter((one) => !records.includes(one))
          .some(({ rows, state, createdAt }) => rows > 0 && state !== 'undone' && createdAt > since)
      )
        warn(
          observer,
          "rows in Airflow's database were cleaned up after the adoption, and this undo does not restore them",
          `to restore the rows, run ${plenum('import undo')} before plenum.yaml is removed`,
        )
      const contents = await Promise.all(
        records.map(async ({ id }) => (await readUndo(plain.store, id, signal)).record),
      )
      const here = relocator(path, contents)
      requireAccess({ change: filesToRestore(contents, here) })
      const ports: FinishPorts = {
        ...plain,
        files: {
          read: (file) => plain.files.read(here(file)),
          replace: (file, before, after) => plain.files.replace(here(file), before, after),
        },
      }
      const { project, blocked } = restoredProject(path, hub, contents, options)
      const current = await draftCurrentValues(project, {
        hub,
        client,
        records: contents,
        readRows: () => readKeptRows(contents, { ...options, hub, client }),
        observer,
        signal,
      })
      const { updated, hasNewer, needsVault } = current
      requireAccess({ change: updated.map((file) => project.at(file)) })
      const files = [...new Set([...records.flatMap((one) => one.files), ...updated])].sort()
      const conflicts = conflictsInValues(contents, (file) =>
        existsSync(here(file)) ? ports.files.read(file).toString('latin1') : '',
      )
      const rows = [...missingRows(contents, current.newRows).values()].map(({ key }) => key)
      const undoRows = async (): Promise<void> => {
        if (rows.length > 0)
          await restoreRows(contents, current.newRows, { ...options, hub, client, restored: project, indexes: records })
        for (const { id } of records.filter((one) => one.rows > 0)) await removeRecord(hub, client, id, options)
      }
      if (conflicts.length > 0) {
        // Git has the earlier files, but not the rows.
        if (rows.length > 0 && (await approve([], rows))) await undoRows()
        return { isApproved: true, files, left: conflicts }
      }
      // A partial undo would put the old values back without the current ones.
      if (hasNewer && blocked.length > 0) return { isApproved: true, files, left: blocked }
      const open = (): Project => new Project(path, project.deployment, options)
      if (hasOldEnvironment(hub.hub))
        warn(
          observer,
          'the undo restores the values from before the adoption, even if you changed them with -e compose',
          `to keep the current values, run ${plenum('upgrade')} first`,
        )
      for (const option of switchedOptions(contents))
        warn(
          observer,
          `after the undo, pods will read ${option} from the chart's Secret again`,
          option === 'core.fernet_key'
            ? "if the key in Vault has changed, copy it to the chart's Secret before you upgrade the release, or Airflow cannot decrypt its database"
            : 'if the value in Vault has changed, put it into the values, or a Secret of your own that they name, before you upgrade the release',
        )
      warnOfLostVariables(hub, project, observer)
      if (isHubRemoved(contents)) warnOfScripts(project, observer)
      if (!(await approve(files, rows))) return { isApproved: false, files, left: [] }
      const compare = await prepareComparison(open, hub.hub, current, options)
      // The rows come first, so that Airflow always has either them or Vault.
      await undoRows()
      for (const file of files.map((one) => project.at(one)))
        if (file.endsWith('.env') && !existsSync(file)) writePublicFile(file, '', 0o600)
      for (const { path: file, hunks } of contents.flatMap((one) => one.files)) {
        const mode = modeOfDeleted(hunks.flatMap(({ names }) => names))
        if (mode !== undefined && !existsSync(here(file))) writePublicFile(here(file), '', mode)
      }
      const ofFiles = records.filter((one) => one.rows === 0)
      if (needsVault)
        warn(
          observer,
          `${HUB_FILE} was kept, so that you can read the current values`,
          'Airflow no longer uses it, so delete it afterwards',
        )
      const isKept = (one: UndoIndex): boolean => needsVault && one.files.includes(HUB_FILE)
      for (const { id } of ofFiles.filter((one) => one.state !== 'undone' && !isKept(one))) {
        const left = await undoRecord(id, hub.run.path, ports, here, observer)
        if (left.length > 0) return { isApproved: true, files, left }
      }
      for (const file of updated)
        writePublicFile(project.at(file), project.drafted(file), file.endsWith('.env') ? 0o600 : 0o666)
      for (const { id } of ofFiles) await removeRecord(hub, client, id, options)
      restored = project
      forgetStarter(hub, 'up')
      await compare()
      return {
        isApproved: true,
        files,
        left: [],
        ...(project.deployment.kind === 'helm' && { needsUpgrade: true as const }),
      }
    },
  })
  if (restored !== undefined) await releaseUnused(hub, restored)
  return undone
}

function isHubRemoved(records: readonly UndoRecord[]): boolean {
  const hunks = records.flatMap(({ files }) => files.flatMap((one) => (one.shown === HUB_FILE ? one.hunks : [])))
  return hunks.some(({ names }) => names.includes(NEW_FILE))
}

/** The user made these edits, so the undo has no record of them. */
function warnOfScripts(project: Project, observer: Observer): void {
  const scripts = readingCode(project.code().code).filter(({ text }) => /\bplenum +(?:run|exec|up)\b/.test(text))
  const others = scripts.flatMap(({ path }) => (path === HUB_FILE || project.draft.isChanged(path) ? [] : path))
  if (others.length > 0)
    warn(
      observer,
      `these files run Plenum, which fails without ${HUB_FILE}: ${someOf(others)}`,
      'remove those commands',
    )
}

/**
 * Returns the records to undo, newest first. That includes the file records that a partial undo has finished, because
 * they say where the current values belong.
 */
function pendingRecords(own: readonly UndoIndex[]): UndoIndex[] {
  const sorted = own
    .filter(({ rows, state }) => rows === 0 || state !== 'undone')
    .sort((a, b) => b.createdAt - a.createdAt)
  return sorted.slice(0, sorted.findLastIndex(({ state }) => state !== 'undone') + 1)
}

/** Omits the files that already have their content from before the oldest record. `records` is newest first. */
function filesToRestore(records: readonly UndoRecord[], here: (file: string) => string): string[] {
  const oldest = new Map(
    records.flatMap(({ files, digests }) => files.map(({ path, before }) => [here(path), { before, digests }])),
  )
  return [...oldest].flatMap(([path, { before, digests }]) =>
    isUnreadable(path) || digests.of(contentOf(path).toString('latin1')) !== before ? path : [],
  )
}

async function undoRecord(
  id: string,
  runFolder: string,
  ports: FinishPorts,
  here: (path: string) => string,
  observer: Observer,
): Promise<readonly SkippedChange[]> {
  const { record } = await readUndo(ports.store, id, ports.signal)
  const made = record.files.filter(({ hunks }) => hunks.some(({ names }) => names.includes(NEW_FILE)))
  const hub = made.find(({ shown }) => shown === HUB_FILE)
  if (
    hub !== undefined &&
    existsSync(here(hub.path)) &&
    record.digests.of(ports.files.read(hub.path).toString('latin1')) !== hub.after
  ) {
    warn(observer, `${HUB_FILE} was not removed because it was edited after the adoption`)
    return []
  }
  saveGeneratedKey(
    record.files.flatMap(({ hunks }) => hunks),
    join(runFolder, `fernet-${id}.key`),
    observer,
  )
  // A killed adoption may not have created all of its files.
  const read = (file: string): Buffer =>
    made.some(({ path }) => path === file) ? contentOf(here(file)) : ports.files.read(file)
  const { left } = await undoFinish(id, { ...ports, files: { ...ports.files, read } }, restoredOrAppended)
  if (left.length === 0)
    for (const { path } of made) if (statSync(here(path), { throwIfNoEntry: false })?.size === 0) rmSync(here(path))
  return left
}

/**
 * Saves a Fernet key that adopt generated. No other copy of the key exists, and Airflow may have encrypted rows with
 * it.
 */
function saveGeneratedKey(hunks: readonly Pick<Hunk, 'before' | 'after'>[], file: string, observer: Observer): void {
  const key = /AIRFLOW__CORE__FERNET_KEY *= *["']?([\w-]{43}=)/.exec(hunks.map(({ after }) => after).join(''))?.[1]
  if (key === undefined || hunks.some(({ before }) => before.includes(key))) return
  writePrivateFile(file, `${key}\n`)
  warn(
    observer,
    `saved the Fernet key that adopt generated to ${shownPath(file)}`,
    'if Airflow has saved connections or variables since the adoption, set AIRFLOW__CORE__FERNET_KEY to this key',
  )
}
