/** Runs a whole import in one call, for the library. Omitted options have the same defaults as in `plenum import`. */
import type { Selection } from '../../sources/read/index.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'
import { importEntries, type ImportRunOptions, checkImport } from './import.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import type { ImportOutcome } from './outcome.ts'
import { openImport } from './selection.ts'

export interface ImportCall extends Pick<ImportRunOptions, 'approve' | 'observer' | 'signal'> {
  readonly source: ImportSource
  /** The source files, or the folder. For `backend`, the ids to look up besides those that DAGs use. */
  readonly paths: readonly string[]
  /** The options of `plenum import`, with the same defaults. */
  readonly options: HubOptions & Partial<ImportOptions>
}

export interface Imported {
  /** What was selected for import, what was skipped and why, and what could not be read. */
  readonly selection: Selection
  /**
   * Undefined if nothing was changed: in a dry run, when there is nothing to import, or when the plan was not approved.
   */
  readonly outcome: ImportOutcome | undefined
}

/**
 * Imports a source, creating plenum.yaml if needed. With `check`, only verifies an earlier import.
 * @throws {ImportError | CommandError | VaultError}
 */
export async function importSource({ source, paths, options, ...asked }: ImportCall): Promise<Imported> {
  const whole: ImportOptions = { names: 'secrets', spelling: 'lower', decrypt: true, ...options }
  const { overwrite, dryRun, port, out } = whole
  const opened = await openImport(source, paths, whole, asked.observer, asked.signal)
  const { selection } = opened
  if (selection.entries.length === 0) return { selection, outcome: undefined }
  const work = whole.check === true ? checkImport : importEntries
  return { selection, outcome: await work(opened, { overwrite, dryRun, port, out, ...asked }) }
}
