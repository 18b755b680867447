/**
 * The input and result types of clean-up planning, with helpers that identify and compare source locations. The
 * planning logic is in `plan.ts`.
 *
 * Invariant: fields shown to users (`diff`, messages, names) never contain a secret value. Anything that contains a
 * secret value is wrapped in `Sensitive`.
 */
import type { Columns, RawRow } from '../../airflow/db/index.ts'
import type { CodeFile } from '../dags/index.ts'
import type { FoundEntry, Origin, Reading } from '../read/found.ts'
import type { ImportedEntry } from '../read/selection.ts'
import type { TextFile } from '../read/text-files.ts'
import { type Fingerprint, type FingerprintKey, fingerprint, type Sensitive } from '../../base/sensitive/index.ts'
import type { RowEdit, RowReading } from './rows.ts'
import type { Hunk, TextMode } from './text-edit.ts'
import type { ServiceReader } from '../read/compose/services.ts'
import type { LookupChange } from './lookups.ts'

export interface FinishInput {
  readonly entries: readonly ImportedEntry[]
  readonly isProven: (entry: ImportedEntry) => boolean
  /**
   * Returns an entry's Vault path, such as `secret/airflow/connections/x`. The path goes into the comment that replaces
   * the removed line.
   */
  readonly pathOf: (entry: ImportedEntry) => string
  /** Everything that the import read from its sources. `entries` was selected from these results. */
  readonly imported: readonly Reading[]
  readonly key: FingerprintKey
  readonly texts?: FinishTexts | undefined
  readonly rows?: FinishRows | undefined
  readonly readers: ValueConsumers
}

export interface FinishTexts {
  /** The variables that the caller removes afterwards, so that no note says they remain. */
  readonly leaving?: readonly string[]
  readonly mode: TextMode
  /** The current content of the files returned by `filesToEdit`, by absolute path. */
  readonly files: ReadonlyMap<string, TextFile>
  /** Parses the source files again, using the content in `files` instead of the content on disk. */
  readonly reread: (files: ReadonlyMap<string, TextFile>) => readonly Reading[]
  /**
   * Other files that may use `${NAME}` to refer to variables in the edited files. For example, a compose file may use
   * the variables of the `.env` next to it.
   */
  readonly readers?: readonly TextFile[] | undefined
}

export interface FinishRows {
  /** The current rows in Airflow's database. */
  readonly now: readonly RawRow[]
  readonly read: (row: RawRow) => RowReading
  /** Returns a row's columns after the clean-up, or undefined if the row is to be deleted. */
  readonly becomes: (row: RawRow) => Columns | undefined
  /** Returns the place where a DAG finds this variable by listing the rows. */
  readonly listedAt?: (id: string) => string | undefined
}

export interface FileEdit {
  /** The file's absolute path. */
  readonly path: string
  readonly shown: string
  readonly before: Sensitive<Buffer>
  readonly after: Sensitive<Buffer>
  readonly hunks: Sensitive<readonly Hunk[]>
  readonly names: readonly string[]
  /** The diff to show to the user, with values hidden. */
  readonly diff: string
  readonly notes: readonly string[]
}

export type SkippedLocationReason = 'not-proven' | 'changed' | 'gone' | 'kept' | 'still-read'

/**
 * A database row or a line in a file that the clean-up skips. The user needs to act, unless the value was already
 * removed (`gone`) or a program still needs it (`still-read`).
 */
export interface SkippedLocation {
  readonly kind: ImportedEntry['kind']
  readonly id: string
  /** The name of the variable that is still in use, if the reason is `still-read`. */
  readonly name?: string
  readonly where: string
  readonly reason: SkippedLocationReason
  readonly text: string
}

/** A location that Plenum does not edit, with instructions for cleaning it up manually. */
export interface ManualStep {
  readonly where: readonly string[]
  readonly ids: readonly string[]
  readonly text: string
}

export interface FinishPlan {
  readonly rows: readonly RowEdit[]
  readonly files: readonly FileEdit[]
  readonly byHand: readonly ManualStep[]
  readonly left: readonly SkippedLocation[]
}

/** A row or file location whose value has been verified to be in Vault, together with the value's Vault path. */
export interface VerifiedLocation {
  readonly entry: ImportedEntry
  readonly origin: Origin
  readonly path: string
}

/**
 * Stores a fingerprint of each imported value, keyed by the row or line that it came from. Used to detect values that
 * have changed since the import.
 */
export class ImportedValues {
  readonly #byPlace: ReadonlyMap<string | undefined, Fingerprint>
  readonly #key: FingerprintKey

  constructor(readings: readonly Reading[], key: FingerprintKey) {
    this.#key = key
    this.#byPlace = new Map(
      readings.flatMap(({ found }) => found.map((one) => [locationKey(one.origin), this.of(one)])),
    )
  }

  of(found: FoundEntry): Fingerprint {
    return fingerprint(found.data, this.#key)
  }

  at(origin: Origin): Fingerprint | undefined {
    return this.#byPlace.get(locationKey(origin))
  }
}

/**
 * Returns a key that identifies the database row or file line that a value was imported from. Returns undefined for
 * other sources, such as a whole file or another Vault.
 */
export function locationKey({ place }: Origin): string | undefined {
  if (place.kind === 'lines') return JSON.stringify([place.file, place.line, place.name])
  return place.kind === 'row' ? JSON.stringify([place.table, place.rowId]) : undefined
}

export function skippedLocation(
  { entry, origin }: Pick<VerifiedLocation, 'entry' | 'origin'>,
  reason: SkippedLocationReason,
  text: string,
): SkippedLocation {
  return { kind: entry.kind, id: entry.id, where: origin.where, reason, text }
}

export interface ValueConsumers {
  /**
   * The files that may define pods, either in code or as Kubernetes manifests. These pods may use Secrets that the Helm
   * chart creates.
   */
  readonly podFiles?: readonly CodeFile[]
  /** The services in the available compose files. */
  readonly services: readonly ServiceReader[]
  /**
   * The environment variables that code reads directly, for example through `os.environ`. Maps each variable's name to
   * the file that reads it.
   */
  readonly code: ReadonlyMap<string, string>
  /**
   * The name patterns passed with `--moved`. With this flag, the user confirms that every program now reads the
   * matching variables from Vault.
   */
  readonly moved: readonly string[]
  /** The lookups that would return a different result after the clean-up. Default: none. */
  readonly changes?: readonly LookupChange[]
}
