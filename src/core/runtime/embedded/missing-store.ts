/**
 * Detects that an embedded store has disappeared from this machine, so that Plenum does not silently create an empty
 * one. That is an error if the store still exists in another location, or if some values existed only in it.
 */
import { existsSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { CommandError, describeFailure } from '../../../base/findings/failure.ts'
import { isSameJson } from '../../../base/sensitive/index.ts'
import { isInside } from '../../../base/system/programs.ts'
import { abridged } from '../../../base/text/plural.ts'
import { type DeclaredEntry, declaredName } from '../../../hub/index.ts'
import { type KnownStores, readKnownStores, type RecordKey, writeKnownStores } from './known-stores.ts'
import { type Observer, warn } from '../observer.ts'
import { type OpenHub, reopenHub, shown } from '../open-hub.ts'
import { runFolder } from '../run-folder.ts'
import {
  allowStore,
  describeUntrusted,
  FOLDER_STORE,
  hasStore,
  homesIn,
  locateStores,
  readStoreName,
  requireStoreConsent,
  storeNameFile,
  updateStoreConsent,
  writeStoreName,
} from '../store-location.ts'
import { findStores } from '../stores.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface MissingStore {
  readonly code: 'store-vanished' | 'store-elsewhere'
  readonly message: string
  readonly hint: string
  /** If true, commands fail instead of creating an empty store. */
  readonly isError: boolean
}

type StoreHub = Pick<OpenHub, 'hub' | 'environment' | 'config' | 'run'>

/**
 * Describes the missing store. Returns undefined if the environment's store exists or never existed on this machine.
 * Writes nothing.
 */
export function findEmbeddedLoss(open: OpenHub): MissingStore | undefined {
  const { hub, environment, target, run, config } = open
  if (target.kind !== 'embedded' || hasStore(run.home) || locateStores(open).kind === 'untrusted') return undefined
  // The records are those of an earlier hub in this folder.
  if (!existsSync(hub.file)) return undefined
  const records = keysOf(open).flatMap((key) => recordOf(open, key) ?? [])
  const known = records.filter(({ stores }) => Object.hasOwn(stores, environment))
  const elsewhere = known.find(({ folder }) =>
    hasStore(runFolder(hub.folder, environment, findStores(folder, []).first, () => folder).home),
  )
  const startOver = `to start with an empty store, run ${plenum('init --new-store')}`
  const stored = hub.entries.filter(isOnlyInStore)
  const isError = stored.length > 0
  if (elsewhere !== undefined) {
    const name = basename(elsewhere.folder)
    const useIt =
      hub.store === undefined && isInside(config.namedStores, elsewhere.folder)
        ? `to use that store, run \`mkdir -p .plenum && echo ${name} >.plenum/store\` next to plenum.yaml`
        : 'undo the change to `store` in plenum.yaml (or to XDG_DATA_HOME), or stop the server and move the files to the new location'
    return {
      code: 'store-elsewhere',
      message: `the store for ${environment} is in ${elsewhere.folder}, but this folder now points to ${shown(run.data)}`,
      hint: `${useIt}\n${startOver}`,
      // A pipeline clones to the same path for each job.
      isError: isError || hub.store !== undefined || !FOLDER_STORE.test(name),
    }
  }
  if (known.length === 0 && !isLeftBehind(open)) return undefined
  const storeId = known[0]?.stores[environment]
  const listed = (what: string, entries: readonly DeclaredEntry[]): string[] =>
    entries.length === 0
      ? []
      : [
          `${what}: ${abridged(
            entries.map(({ id }) => id),
            8,
          )}`,
        ]
  const hint = [
    ...listed(
      'values that existed only in the missing store',
      stored.filter(({ external }) => external),
    ),
    ...listed(
      'values that Plenum will regenerate, prompt for or reset in a new store',
      stored.filter(({ external }) => !external),
    ),
    `${stored.length === 0 ? 'every declared value comes from your files, but' : 'also lost:'} history, users and undeclared entries${stored.length === 0 ? ' are lost' : ''}`,
    `to restore a backup, run ${plenum('down')}, then ${plenum('backup restore --from LOCATION --identity KEY_FILE --overwrite')}`,
    storeId === undefined
      ? 'if this folder came from another machine or user, take that backup there'
      : `if you are asked to choose a backup, specify the newest one with store ID ${storeId.slice(0, 8)}`,
    ...(isError ? [startOver] : []),
  ]
  return {
    code: 'store-vanished',
    message: `the store for ${environment} is missing from ${shown(run.vault)}`,
    hint: hint.join('\n'),
    isError,
  }
}

/** Whether the folder arrived without the store that it names. */
function isLeftBehind({ hub, run }: StoreHub): boolean {
  return readStoreName(hub.folder) === basename(run.data) && !homesIn(run.data).some(hasStore)
}

function isOnlyInStore({ external, rotate, fields }: DeclaredEntry): boolean {
  const isKept = [...fields.values()].some(({ kind }) => kind === 'generate' || kind === 'prompt' || kind === 'vault')
  return external || rotate !== undefined || isKept
}

/**
 * Checks that the environment's store is trusted and has not gone missing. Call this before opening or creating the
 * store.
 * @throws {CommandError}
 */
export function checkEmbeddedStore(open: OpenHub, observer: Observer): void {
  requireStoreConsent(open)
  const missing = findEmbeddedLoss(open)
  if (missing === undefined) return
  const { code, message, hint, isError } = missing
  if (isError) throw new CommandError(code, message, { hint })
  warn(observer, message, hint, code)
}

/**
 * Records the ID of the environment's store. A failure is only a warning, so that the server still starts if the
 * configuration folder is read-only, as it is under some service managers.
 */
export function rememberStore(open: StoreHub, storeId: string, observer: Observer): void {
  writeStoreName(open)
  try {
    updateRecords(open, (stores) => ({ ...stores, [open.environment]: storeId }))
    updateStoreConsent(open, basename(open.run.data))
  } catch (error) {
    if (!(error instanceof CommandError || (error instanceof Error && 'syscall' in error))) throw error
    warn(
      observer,
      `cannot save the embedded store's ID, so Plenum will not notice if the store goes missing: ${describeFailure(error).problems[0]?.message}`,
    )
  }
}

/** Forgets the environment's store, so that the next start creates an empty one without reporting a loss. */
export function forgetStore(open: StoreHub): void {
  for (const key of keysOf(open)) {
    const known = recordOf(open, key)
    if (known === undefined) continue
    const stores = Object.fromEntries(Object.entries(known.stores).filter(([name]) => name !== open.environment))
    writeKnownStores(open.config, key, { ...known, stores })
  }
  if (isLeftBehind(open)) rmSync(storeNameFile(open.hub.folder))
}

/** Records where the hub's stores are now, after they were moved or shared. */
export function rememberLocation(open: StoreHub): void {
  const all = keysOf(open).flatMap((key) => Object.entries(recordOf(open, key)?.stores ?? {}))
  updateRecords(open, () => Object.fromEntries(all))
}

/** Lets a second clone or a worktree use the named store that another folder created, if the user approves. */
export async function shareStore(
  open: OpenHub,
  {
    approve,
    dryRun,
  }: { readonly approve: (problem: string) => Promise<boolean>; readonly dryRun?: boolean | undefined },
): Promise<'unchanged' | 'declined' | 'shared'> {
  const location = locateStores(open)
  if (location.kind !== 'untrusted') return 'unchanged'
  if (!(await approve(describeUntrusted(open, location.name)))) return 'declined'
  if (dryRun === true) return 'shared'
  allowStore(open, location.name)
  rememberLocation(reopenHub(open, 'unchecked'))
  return 'shared'
}

function updateRecords(open: StoreHub, change: (stores: KnownStores['stores']) => KnownStores['stores']): void {
  for (const key of keysOf(open)) {
    const known = recordOf(open, key)
    const stores = change(known?.stores ?? {})
    if (known?.folder === open.run.data && isSameJson(known.stores, stores)) continue
    writeKnownStores(open.config, key, { hub: declaredName(open.hub), folder: open.run.data, stores })
  }
}

function recordOf({ hub, config }: StoreHub, key: RecordKey): KnownStores | undefined {
  const known = readKnownStores(config, key)
  return 'name' in key || known?.hub === declaredName(hub) ? known : undefined
}

function keysOf({ hub: { folder }, run }: StoreHub): RecordKey[] {
  return run.data === run.path ? [{ folder }] : [{ name: basename(run.data) }, { folder }]
}
