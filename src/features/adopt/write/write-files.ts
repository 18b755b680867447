/**
 * Writes the drafted edits to the project's files: all of them, or none.
 *
 * Invariant: an adoption has three stages, and removes values only in the last. Each stage has its own undo record,
 * because a file may change in two of them. `--undo` goes through the same states in reverse.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { makePrivateFolder } from '../../../base/system/private-files.ts'
import { writeReaderCredentials } from '../../../core/credentials/issue-reader-files.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { accessOf, keepsOwnLogin, readersOf } from '../../../hub/index.ts'
import { type FileEdit, newUndoId, recordEdits } from '../../../sources/clean-up/index.ts'
import { portsOf, removeRecord } from '../../import/index.ts'
import { saveKeys } from '../clone/dotenv-keys.ts'
import { Journal, requireContent } from '../project/journal.ts'
import { inRemovalOrder, inWiringOrder } from '../model/write-order.ts'
import { requireAccess } from '../project/permissions.ts'
import type { Planned } from '../plan/plan.ts'
import { recordLabel } from '../undo/undo.ts'
import { writeContainerEnvs } from '../../../core/runtime/refresh-env.ts'
import { serving } from '../../../core/runtime/served.ts'
import { publishHub, publishAddedNames } from '../../../core/reconcile/publish.ts'
import { releaseUnused } from '../project/release-unused.ts'

const isIgnoreFile = ({ path }: FileEdit): boolean => path.endsWith('.dockerignore')

/** Checks the permissions that `writeAdoption` needs. @throws {CommandError} */
export function requireAdoptionAccess({ hub, project, survey }: Planned, edits: readonly FileEdit[]): void {
  const { run, config, target, environment } = hub
  const { folder, mounted } = run.credentials(environment, 'airflow')
  const stores = { remote: [], embedded: [config.path, run.home], service: [config.path, dirname(config.namedStores)] }
  // Code may read a variable that is about to be removed.
  const code = survey.skip.includes('secrets') ? [] : survey.unseen.filter((path) => !path.startsWith('../'))
  requireAccess({
    read: code.map((path) => project.at(path)),
    change: edits.map(({ path }) => path),
    folders: [run.path, folder, mounted, ...stores[target.kind]],
  })
}

export interface WriteSteps {
  readonly fillVault: () => Promise<void>
  /** Runs when Airflow is connected to Vault, and again when the values have left. An error reverts all edits. */
  readonly check: (stage: 'wired' | 'removed') => Promise<void>
}

/** Fills Vault, then writes the edits. @throws {CommandError | FinishError | VaultError} */
export async function writeAdoption(
  planned: Planned,
  edits: readonly FileEdit[],
  options: OperationOptions,
  { fillVault, check }: WriteSteps,
): Promise<void> {
  const { path: runFolder, data: store } = planned.hub.run
  for (const { path, before } of edits) requireContent(path, before)
  const stages = await stagesOf(planned, edits)
  const isRunFolderNew = !existsSync(runFolder)
  // Without plenum.yaml, nothing would lead to this store.
  const isStoreNew = planned.survey.hub.current === undefined && store !== runFolder && !existsSync(store)
  const [hubFiles = [], wiring = [], removals = []] = stages.map((stage) => stage.filter((edit) => !isIgnoreFile(edit)))
  const [ignored, journal] = [new Journal(), new Journal()]
  const ids: string[] = []
  try {
    // `.plenum` must never exist without being excluded from images.
    ignored.write(edits.filter(isIgnoreFile))
    await fillVault()
    await saveUndoRecords(planned, stages, ids, options)
    planned.connection?.write?.()
    journal.write([...hubFiles, ...wiring])
    await check('wired')
    journal.write(removals)
    await check('removed')
  } catch (error) {
    journal.rollBack(error)
    await removeUndoRecords(planned, ids, options)
    if (isStoreNew) rmSync(store, { recursive: true, force: true })
    if (isRunFolderNew && (isStoreNew || edits.some(isIgnoreFile))) rmSync(runFolder, { recursive: true, force: true })
    ignored.rollBack(error)
    throw error
  }
}

/** plenum.yaml comes first, because `--undo` needs it to find the records of the other stages. */
async function stagesOf({ project, hubFiles, wired }: Planned, edits: readonly FileEdit[]): Promise<FileEdit[][]> {
  const isOther = (edit: FileEdit): boolean => !hubFiles.includes(edit.path) && !isIgnoreFile(edit)
  const wiring = (await project.edits({ to: wired })).filter(isOther)
  const removals = (await project.edits({ from: wired })).filter(isOther)
  return [
    edits.filter(({ path }) => hubFiles.includes(path)),
    [...edits.filter(isIgnoreFile), ...inWiringOrder(wiring, project.deployment.files)],
    inRemovalOrder(removals),
  ]
}

/** Adds each record's ID to `ids` as soon as it exists. */
async function saveUndoRecords(
  { hub, project, connection, survey }: Planned,
  stages: readonly (readonly FileEdit[])[],
  ids: string[],
  { observer, signal }: OperationOptions,
): Promise<void> {
  await withVault({
    hub,
    port: 0,
    observer,
    async work(endpoint, client) {
      if (hub.target.kind === 'service') await saveKeys({ hub: hub.hub, client, observer, signal }, project)
      const isWired = connection !== undefined && project.hasContainers && hub.hub.airflow.compose === true
      const open = isWired && hub.served?.host === undefined ? serving(hub) : hub
      const access = accessOf(hub.hub, hub.target)
      // The Airflow that this run connects gets its login from here, unless a joined host's timer provides it.
      const requested = connection !== undefined && hub.served?.host === undefined ? readersOf(access) : []
      await publishAddedNames(hub.hub, survey.early.hub, { ...hub, endpoint, client, observer, signal })
      if (!keepsOwnLogin(hub.target)) {
        await writeReaderCredentials(open, access, { endpoint, client, signal, requested })
        // A later run must not take this folder for a host's clone, even if it got no login.
        makePrivateFolder(dirname(hub.run.credentials(hub.environment, 'airflow').folder))
      }
      for (const { text } of await writeContainerEnvs(open, client, signal)) warn(observer, text)
      // An import publishes the catalog only if it writes an entry.
      if (survey.inPlace !== undefined)
        await publishHub(hub.hub, { ...hub, endpoint, client, observer, signal }, survey.early.hub)
      const { store } = portsOf(hub, client, undefined, signal)
      const [now, source] = [Date.now(), recordLabel(project.folder)]
      for (const [index, edits] of stages.filter((stage) => stage.length > 0).entries()) {
        const id = newUndoId(now, randomBytes(4))
        await recordEdits(store, edits, { id, createdAt: now + index, source, contextKey: randomBytes(32) })
        ids.push(id)
      }
    },
  })
}

/** Also runs after Ctrl-C. */
async function removeUndoRecords(
  { hub, project }: Planned,
  ids: readonly string[],
  { observer }: OperationOptions,
): Promise<void> {
  if (ids.length === 0) return
  const options = { observer, signal: new AbortController().signal }
  await withVault({
    hub,
    port: 0,
    observer,
    async work(_, client) {
      for (const id of ids) await removeRecord(hub, client, id, options)
    },
  })
  await releaseUnused(hub, project)
}
