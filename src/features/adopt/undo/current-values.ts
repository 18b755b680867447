/**
 * Keeps `plenum adopt --undo` from bringing back a value that was replaced after the adoption. It works on the draft of
 * the restored files, in three steps:
 *
 * 1. For each entry, it gathers the facts from which `model/treatment.ts` decides, and drafts the current value if that
 *    is the decision. A value goes only into an untracked file.
 * 2. It empties the replaced secrets that the restored files still have (`drop-replaced.ts`).
 * 3. It warns of each value that the project will not get (`warnings.ts`).
 */
import { exportedConnection } from '../../../airflow/exported.ts'
import { type JsonObject, providerOf } from '../../../airflow/index.ts'
import { append } from '../../../base/collections/groups.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { type Entry, isLive } from '../../../core/entries/entry.ts'
import { readInventory } from '../../../core/entries/inventory.ts'
import { authoredMount } from '../../../core/runtime/author.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { flattenData, type Hub, NotEditable } from '../../../hub/index.ts'
import type { Store } from '../../../sources/clean-up/index.ts'
import { movedIn } from '../../../sources/clean-up/text-edit.ts'
import type { UndoRecord } from '../../../sources/clean-up/undo-record.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { connectionJson } from '../../export/index.ts'
import { airflowName } from '../clone/model/given-values.ts'
import { composeFilesOf } from '../env/env-edits.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import { findRecipients } from '../env/recipients.ts'
import { textOf } from '../model/compose.ts'
import { NO_STORES, type Process, processesOf } from '../project/processes.ts'
import { notedMoves, type Project } from '../project/project.ts'
import { dropReplaced } from './drop-replaced.ts'
import {
  changeOf,
  isFromPage,
  isFromRow,
  isImported,
  needsRow,
  readVersions,
  requireNoRevokedValue,
  rowStateOf,
  type VaultAccess,
} from './entry-history.ts'
import { fieldTexts, outdatedVariables, type Versions } from './model/outdated.ts'
import { type EntryFacts, type Outcome, reportedOutcome, treatmentOf } from './model/treatment.ts'
import { passListed, passVariable, replaceSource } from './pass-variable.ts'
import { tellWarnings, titleWithChanges, type Warnings } from './warnings.ts'
import { type KeptRows, missingRows, type NewRow } from './restore-rows.ts'

interface Undo extends OperationOptions, VaultAccess {
  readonly records: readonly UndoRecord[]
  readonly readRows: () => Promise<KeptRows>
}

export interface CurrentValues {
  /** The files that get a current value, or lose a replaced one. */
  readonly updated: readonly string[]
  /** Whether Vault has a newer value than the restored files or Airflow's database. */
  readonly hasNewer: boolean
  /** Whether the user must copy a value from Vault after the undo. */
  readonly needsVault: boolean
  readonly entries: readonly (readonly [Entry, Versions])[]
  /** The entries that get a row, or whose row gets the current value, although the adoption deleted none. */
  readonly newRows: readonly NewRow[]
}

interface Adoption {
  /** The time of the adoption. */
  readonly since: number
  /** The variables that left the files, each with its entry's path, including the mount. */
  readonly moves: readonly { readonly name: string; readonly path: string }[]
}

/** What is the same for every entry. It describes the restored files before any current value is drafted. */
interface Context extends Adoption {
  readonly project: Project
  readonly hub: Hub
  readonly code: readonly CodeFile[]
  /** Airflow's processes that run DAGs. */
  readonly processes: readonly Process[]
  readonly mayWrite: boolean
  /** The addresses of the rows that the undo writes. */
  readonly writtenRows: ReadonlySet<string>
  /** The rows that the database has now, if they were read. */
  readonly rows: Store | undefined
}

/** The draft of `project` must have the restored files. */
export async function draftCurrentValues(project: Project, undo: Undo): Promise<CurrentValues> {
  const { hub, client, observer, signal } = undo
  const { draft } = project
  const restored = new Map(draft.changed().map((path) => [path, draft.read(path)]))
  const isUpdated = (path: string): boolean => draft.read(path) !== restored.get(path)
  const inventory = await readInventory({ hub: hub.hub, client, signal })
  const adoption = adoptionOf(undo.records)
  const kv = authoredMount(hub, client, { signal })
  const entries = await mapBounded(
    inventory,
    client.pace,
    async (entry) => [entry, await readVersions(entry, adoption.since, undo)] as const,
  )
  await mapBounded(entries, client.pace, ([entry, versions]) => requireNoRevokedValue(kv, entry, versions))
  const forRows = entries.filter(([entry]) => isFromPage(entry) || isChangedOutsideFiles(entry, hub.hub, adoption))
  const kept = forRows.length > 0 || inventory.some(isFromRow) ? await undo.readRows() : undefined
  const newRows = (kept?.takesRows ? forRows : [])
    .filter(([entry, versions]) => needsRow(entry, versions, kept?.rows, hub.target.kind === 'remote'))
    .map(([entry, { adopted }]) => ({ ...entry, adopted }))
  const context = { ...adoption, ...contextOf(project, undo, kept?.rows, newRows) }
  const recipients = findRecipients(project, context.code)

  const warnings: Warnings = new Map()
  for (const [entry, versions] of entries)
    for (const outcome of treat(entry, versions, context)) append(warnings, outcome, titleWithChanges(entry, versions))
  for (const path of composeFilesOf(project))
    if (draft.isChanged(path) && isUpdated(path)) append(warnings, 'required', path)
  for (const path of dropReplaced(project, hub.hub, entries, { recipients, files: restored }))
    append(warnings, 'emptied', path)
  tellWarnings(warnings, observer)

  return {
    updated: [...new Set([...restored.keys(), ...draft.changed()])].filter(isUpdated),
    hasNewer: warnings.has('kept') || warnings.has('replaced') || warnings.has('row'),
    needsVault: warnings.has('emptied') && warnings.has('replaced'),
    entries,
    newRows,
  }
}

function adoptionOf(records: readonly UndoRecord[]): Adoption {
  const hunks = records.flatMap(({ files }) => files.flatMap((file) => file.hunks))
  return {
    since: Math.min(...records.map(({ createdAt }) => createdAt)),
    // Earlier releases left a comment in place of each line.
    moves: hunks.flatMap(({ after, names }) => [...movedIn(after), ...notedMoves(names)]),
  }
}

/** Whether an entry that came from no file is new or has a newer value. In an env file, that would hide later edits of its row. */
function isChangedOutsideFiles(entry: Entry, hub: Hub, { since, moves }: Adoption): boolean {
  if (entry.kind === 'secret' || !isLive(entry.stored) || changeOf(entry, since) === undefined) return false
  return movedNamesOf(entry, { moves, hub }).length === 0
}

function contextOf(
  project: Project,
  { hub, records }: Undo,
  rows: Store | undefined,
  newRows: readonly NewRow[],
): Omit<Context, keyof Adoption> {
  const processes = processesOf(project, NO_STORES).filter(({ runsDags }) => runsDags)
  // A new row with the ID of a deleted one is not overwritten.
  const deleted = [...missingRows(records, []).keys()].filter((address) => rows?.has(address) !== true)
  return {
    project,
    hub: hub.hub,
    code: project.code().code,
    processes,
    // A shared Vault's values do not belong in one user's files, and a secrets backend would hide the variables.
    mayWrite: hub.target.kind !== 'remote' && !processes.some(({ readsHub }) => readsHub),
    writtenRows: new Set([...deleted, ...missingRows([], newRows).keys()]),
    rows,
  }
}

/** Returns the variables that the adoption made the entry from. */
function movedNamesOf(entry: Entry, { moves, hub }: Pick<Context, 'moves' | 'hub'>): string[] {
  return moves.filter(({ path }) => path === `${hub.vault.mount}/${entry.path}`).map(({ name }) => name)
}

function factsOf(entry: Entry, versions: Versions, context: Context): EntryFacts {
  const { hub, processes, mayWrite, since, rows } = context
  const address = `${entry.kind}:${entry.id}`
  return {
    kind: entry.kind,
    mayWrite,
    isLive: isLive(entry.stored),
    isImported: isImported(entry),
    change: changeOf(entry, since),
    isListed: variablesOf(hub, entry).length > 0,
    wasInFile: movedNamesOf(entry, context).length > 0,
    isInEnvironment: processes.some(({ environment }) => environment.has(airflowName(entry))),
    getsRowBack: context.writtenRows.has(address),
    row: rowStateOf(entry, versions, rows),
  }
}

/** Drafts what the entry needs, and returns what the user must be told. */
function treat(entry: Entry, versions: Versions, context: Context): Outcome[] {
  const facts = factsOf(entry, versions, context)
  const { writesListed, action } = treatmentOf(facts)
  const outcomes = writesListed ? draftListed(entry, versions, context) : []
  if (action === 'write') outcomes.push(...draftLookup(entry, versions, context))
  else if (action !== 'none') outcomes.push(action)
  return outcomes.map((outcome) => reportedOutcome(outcome, facts))
}

/** Drafts the entry's variables under `env_vars`. One that cannot be written does not cost the others their value. */
function draftListed(entry: Entry, { adopted, current }: Versions, { project, hub, code }: Context): Outcome[] {
  let hasWritten = false
  let hasFailed = false
  for (const variable of variablesOf(hub, entry)) {
    const [was, is] = [adopted, current].map(
      (data) => data && flattenData(entry.kind, data).get(variable.field)?.reveal(),
    )
    if (is === undefined) continue
    const isDrafted = project.draft.attempt(entry.id, () => {
      if (passListed(project, code, variable, { was: textOf(was), is: textOf(is) })) hasWritten = true
    })
    if (!isDrafted) hasFailed = true
  }
  if (hasFailed) return ['replaced']
  const outcomes: Outcome[] = hasWritten ? ['kept'] : []
  return isImported(entry) ? outcomes : [...outcomes, 'added']
}

/** Drafts the variables from which Airflow gets a connection or variable: all of them, or none. */
function draftLookup(entry: Entry, versions: Versions, context: Context): Outcome[] {
  const { project, hub, processes } = context
  const { kind, id } = entry
  let hasWritten = false
  const isDrafted = project.draft.attempt(id, () => {
    if (kind === 'secret') throw new NotEditable('the entry has no value for Airflow')
    const movedNames = movedNamesOf(entry, context)
    const asJson = (data: Sensitive<JsonObject>): string => connectionAsJson(hub, id, data)
    for (const [name, text] of outdatedVariables({ kind, id, movedNames, versions, processes, asJson })) {
      replaceChangedSources(project, name, text, versions)
      passVariable(project, name, text)
      hasWritten = true
    }
  })
  if (!isDrafted) return ['replaced']
  return hasWritten ? ['kept'] : []
}

/** Updates the lines of `.env` from which a compose line builds the variable, such as the password in a URI. */
function replaceChangedSources(project: Project, name: string, text: string, { adopted, current }: Versions): void {
  const now = fieldTexts(current)
  for (const [field, was] of fieldTexts(adopted)) {
    const is = now.get(field) ?? ''
    // In a URI, the field is encoded.
    if (is !== was) replaceSource(project, name, { was, is: text.includes(is) ? is : encodeURIComponent(is) })
  }
}

/** @throws {NotEditable} */
function connectionAsJson({ airflow }: Hub, id: string, data: Sensitive<JsonObject>): string {
  const fields = exportedConnection(id, data, providerOf(airflow.provider).generation)
  if (typeof fields === 'string') throw new NotEditable(fields)
  return connectionJson(fields.reveal())
}
