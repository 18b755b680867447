/**
 * A whole import in one call, and the clean-up after it, for programs that use Plenum as a library. Options that are
 * left out have the defaults of `plenum import`.
 */
import type { Selection } from '../../sources/read/index.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'
import { cleanUp, type CleanedUp, type CleanUpOptions } from './clean-up.ts'
import { importEntries, type ImportRunOptions, checkImport } from './import.ts'
import { requireImported } from './import-hub.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import type { ImportOutcome } from './outcome.ts'
import { openImport } from './selection.ts'

export interface ImportCall extends Pick<ImportRunOptions, 'approve' | 'observer' | 'signal'> {
  readonly source: ImportSource
  /** Files of the source, or the folder. */
  readonly paths: readonly string[]
  /** The options of `plenum import`, with the same defaults. */
  readonly options: HubOptions & Partial<ImportOptions>
}

export interface Imported {
  /** What was selected for the import, what was left out and why, and what could not be read. */
  readonly selection: Selection
  /** Undefined when nothing was changed: a dry run, nothing to import, or a plan that was not approved. */
  readonly outcome: ImportOutcome | undefined
}

/** A hub without a plenum.yaml gets one. With `check`, only the proof is made. @throws {ImportError | CommandError | VaultError} */
export async function importSource({ source, paths, options, ...asked }: ImportCall): Promise<Imported> {
  const whole = withDefaults(options)
  const { overwrite, dryRun, port, out } = whole
  const opened = await openImport(source, paths, whole, asked.observer, asked.signal)
  const { selection } = opened
  if (selection.entries.length === 0) return { selection, outcome: undefined }
  const work = whole.check === true ? checkImport : importEntries
  return { selection, outcome: await work(opened, { overwrite, dryRun, port, out, ...asked }) }
}

export interface CleanUpCall extends Omit<CleanUpOptions, 'options'> {
  readonly options: ImportCall['options']
}

/**
 * Removes from the sources what is proved to be in Vault. `finish` in the options says how. @throws as `importSource`
 */
export async function cleanUpSource({ options, ...asked }: CleanUpCall): Promise<CleanedUp> {
  const whole = withDefaults(options)
  const opened = await openImport(asked.source, asked.paths, whole, asked.observer, asked.signal)
  return cleanUp(requireImported(opened.hub, 'finish'), opened, { ...asked, options: whole })
}

function withDefaults(options: ImportCall['options']): ImportOptions {
  return { holding: 'unassigned', names: 'secrets', spelling: 'lower', decrypt: true, ...options }
}
