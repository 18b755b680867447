/**
 * Cleans up after an import: verifies that the values are in Vault, then removes them from the source files or
 * database. The removed data is first saved in Vault as an undo record, for `plenum import undo`. Running the command
 * again resumes an interrupted clean-up.
 */
import { randomBytes } from 'node:crypto'
import { type AirflowDatabase, emptiedColumns } from '../../airflow/db/index.ts'
import {
  executeFinish,
  continueFinish,
  filesToEdit,
  type FinishOutcome,
  type FinishPlan,
  type FinishRows,
  isOfDatabase,
  listUndo,
  newUndoId,
  planFinish,
  readAllRows,
  type UndoIndex,
} from '../../sources/clean-up/index.ts'
import { createRowReader, type ServiceReader, type TextFile } from '../../sources/read/index.ts'
import { isSetting } from '../../sources/read/setting-variables.ts'
import { addressOf } from '../../core/plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { requestedKubectl } from '../../core/kubernetes/kubectl.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { portsOf, storeOf } from './clean-up-ports.ts'
import { requireStackServed } from './compose/served.ts'
import { declaredEntries } from './declared-entries.ts'
import { openText } from './files.ts'
import { changesByFinish } from './finish-lookups.ts'
import { findListings } from './listings.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import { findPodFiles, findReaders, type FoundReaders } from './readers.ts'
import { openImport } from './selection.ts'
import type { OpenedImport } from './opened-import.ts'
import { databaseOfSource, openForWriting } from './sources.ts'
import { verifyImport } from './plan-and-verify.ts'
import { accessOf, hasExternalLogin } from '../../hub/index.ts'
import { requireServedExternally } from './served-externally.ts'

export type CleanUpEvent =
  /**
   * An earlier clean-up was interrupted. `isOwn` is true if it had the same sources as this run. Only then can this run
   * resume it.
   */
  | { readonly kind: 'interrupted'; readonly index: UndoIndex; readonly isOwn: boolean }
  | { readonly kind: 'continued'; readonly outcome: FinishOutcome }
  | { readonly kind: 'planned'; readonly plan: FinishPlan; readonly services: readonly ServiceReader[] }

export type CleanUpQuestion =
  { readonly kind: 'continue'; readonly id: string } | { readonly kind: 'execute'; readonly plan: FinishPlan }

export interface CleanUpOptions extends OperationOptions {
  readonly source: ImportSource
  readonly paths: readonly string[]
  readonly options: ImportOptions
  readonly tell: (event: CleanUpEvent) => void
  readonly approve: (question: CleanUpQuestion) => Promise<boolean>
}

export interface CleanedUp {
  /** Undefined if the user declined to resume an earlier, interrupted clean-up. */
  readonly plan: FinishPlan | undefined
  /** The interrupted clean-ups that this run completed. */
  readonly continued: readonly FinishOutcome[]
  /** Undefined if there was nothing to do or the clean-up was not approved. */
  readonly outcome: FinishOutcome | undefined
  readonly isApproved: boolean
}

/** Checks whether the clean-up removed every value, apart from those that it kept on purpose. */
export function isCleanedUp({ plan, continued, outcome, isApproved }: CleanedUp): boolean {
  if (!isApproved || plan === undefined) return false
  if (plan.left.some(({ reason }) => reason === 'not-proven' || reason === 'changed')) return false
  return [...continued, outcome].every((one) => one === undefined || one.left.length === 0)
}

/**
 * Resumes any interrupted clean-ups, then plans and runs a new one. `first` contains the sources that the caller has
 * already read.
 * @throws {CommandError | FinishError | VaultError}
 */
export async function cleanUp(hub: OpenHub, first: OpenedImport, asked: CleanUpOptions): Promise<CleanedUp> {
  const { source, paths, options, observer, signal } = asked
  return withVault({
    hub,
    port: options.port,
    observer,
    readOnly: options.dryRun,
    async work(endpoint, client) {
      const continued = await resumeInterruptedCleanUps(asked, hub, client)
      if (continued === 'not-now') return { plan: undefined, continued: [], outcome: undefined, isApproved: false }
      // Resuming an interrupted clean-up changes the sources, so read them again.
      const opened = continued.length === 0 ? first : await openImport(source, paths, options, observer, signal)
      return { continued, ...(await cleanUpNow(asked, opened, endpoint, client)) }
    },
  })
}

/**
 * Returns the label that identifies the sources in undo records. The label consists of the `plenum import` arguments
 * that select those sources.
 */
function labelOf({ source, paths }: CleanUpOptions): string {
  return [source, ...paths].join(' ')
}

/** Resumes interrupted clean-ups of the same sources. */
async function resumeInterruptedCleanUps(
  asked: CleanUpOptions,
  hub: OpenHub,
  client: VaultClient,
): Promise<readonly FinishOutcome[] | 'not-now'> {
  const { source, paths, options, signal, tell, approve } = asked
  const listed = await listUndo(storeOf(hub, client), signal)
  const prepared = listed.flatMap((one) => (one.kind === 'record' && one.index.state === 'prepared' ? [one.index] : []))
  const outcomes: FinishOutcome[] = []
  for (const index of prepared) {
    const { id, rows } = index
    if (index.source !== labelOf(asked)) {
      tell({ kind: 'interrupted', index, isOwn: false })
      continue
    }
    const database =
      rows === 0 ? undefined : await openForWriting(options, await databaseOfSource(source, paths, options, signal))
    try {
      const here = await database?.identity()
      const isOwn = here === undefined || isOfDatabase(index, here)
      tell({ kind: 'interrupted', index, isOwn })
      if (!isOwn || options.dryRun === true) continue
      if (!(await approve({ kind: 'continue', id }))) return 'not-now'
      const outcome = await continueFinish(id, portsOf(hub, client, database, signal))
      tell({ kind: 'continued', outcome })
      outcomes.push(outcome)
    } finally {
      await database?.close()
    }
  }
  return outcomes
}

async function cleanUpNow(
  asked: CleanUpOptions,
  opened: OpenedImport,
  endpoint: Endpoint,
  client: VaultClient,
): Promise<Omit<CleanedUp, 'continued'>> {
  const { options, observer, signal, tell, approve } = asked
  const { entries } = opened.selection
  const { hub } = opened.hub.declaring(entries)
  const kubectl = await requestedKubectl(hub, options, signal)
  // Verify the values with Airflow's role, not with the user's token. After the clean-up, Airflow can get these values
  // only from Vault, using that role. Only Airflow itself can use an external login.
  const isExternal = accessOf(hub.hub, hub.target).roles.some(hasExternalLogin)
  const proof = await verifyImport(hub, entries, { endpoint, kubectl, requiresReaders: !isExternal, observer, signal })
  const equal = new Set(proof.flatMap(({ kind, id, outcome }) => (outcome.kind === 'equal' ? [`${kind}:${id}`] : [])))
  const stack = opened.database?.stack
  const served = entries.flatMap(({ kind, id }) =>
    kind !== 'secret' && equal.has(`${kind}:${id}`) ? { kind, id } : [],
  )
  if (served.length > 0 && options.dryRun !== true) {
    const how = { endpoint, user: client, entries: served, observer, signal }
    if (stack !== undefined) await requireStackServed(hub, stack, how)
    else if (isExternal) await requireServedExternally(hub, { ...how, kubectl })
  }
  const database = await openRows(opened, options)
  try {
    const readers = { ...findReaders(opened, options), podFiles: findPodFiles(opened, hub.hub.folder, options) }
    const listedAt = database === undefined ? () => undefined : await findListings(hub, opened, options)
    const facts = { equal, readers, database, listedAt }
    const first = await finishPlan(hub, opened, facts, options)
    const changes = await changesByFinish(hub, opened, first, options)
    const plan =
      changes.length === 0
        ? first
        : await finishPlan(hub, opened, { ...facts, readers: { ...readers, changes } }, options)
    tell({ kind: 'planned', plan, services: readers.services })
    if (plan.rows.length === 0 && plan.files.length === 0) return { plan, outcome: undefined, isApproved: true }
    if (options.dryRun === true || !(await approve({ kind: 'execute', plan })))
      return { plan, outcome: undefined, isApproved: false }
    const outcome = await executeFinish(plan, {
      id: newUndoId(Date.now(), randomBytes(4)),
      createdAt: Date.now(),
      source: labelOf(asked),
      contextKey: randomBytes(32),
      ...portsOf(hub, client, database, signal),
    })
    return { plan, outcome, isApproved: true }
  } finally {
    await database?.close()
  }
}

async function openRows(
  { database, selection }: OpenedImport,
  options: ImportOptions,
): Promise<AirflowDatabase | undefined> {
  const hasRows = selection.entries.some(({ origins }) => origins.some(({ place }) => place.kind === 'row'))
  return hasRows && database !== undefined ? openForWriting(options, database) : undefined
}

interface FinishFacts {
  /** The entries whose value in Vault matches the source, each identified by its kind and id. */
  readonly equal: ReadonlySet<string>
  readonly readers: FoundReaders
  readonly database: AirflowDatabase | undefined
  readonly listedAt: (id: string) => string | undefined
}

async function finishPlan(
  hub: OpenHub,
  opened: OpenedImport,
  { equal, readers, database, listedAt }: FinishFacts,
  { finish = 'blank' }: ImportOptions,
): Promise<FinishPlan> {
  const declared = declaredEntries(hub.hub)
  const before = new Set(opened.hub.current?.hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  // An adoption leaves the rows of settings alone, so they are not missing from Vault.
  const entries = opened.selection.entries.filter((one) => {
    const subject = `${one.kind}:${one.id}`
    const isRow = one.origins.every(({ place }) => place.kind === 'row')
    return equal.has(subject) || before.has(subject) || !isRow || !isSetting(one)
  })
  const files = new Map(
    filesToEdit(entries).map((path): [string, TextFile] => [path, { ...openText(path), shown: shown(path) }]),
  )
  return planFinish({
    entries,
    isProven: ({ kind, id }) => equal.has(`${kind}:${id}`),
    pathOf: ({ kind, id }) => `${hub.hub.vault.mount}/${declared.get(addressOf(kind, id))?.path ?? ''}`,
    imported: opened.readings,
    key: fingerprintKey(),
    readers,
    texts: {
      mode: finish === 'remove' ? 'remove' : 'comment',
      files,
      readers: readers.texts,
      reread: opened.reread,
    },
    rows: database === undefined ? undefined : { ...(await rowsOf(opened, database, finish)), listedAt },
  })
}

async function rowsOf(
  { database: source }: OpenedImport,
  database: AirflowDatabase,
  how: NonNullable<ImportOptions['finish']>,
): Promise<FinishRows> {
  const now = await readAllRows(database)
  const reader = createRowReader(source?.fernetKeys)
  return {
    now,
    read: (row) => reader.read(row),
    becomes: (row) => (how === 'remove' ? undefined : emptiedColumns(row)),
  }
}
