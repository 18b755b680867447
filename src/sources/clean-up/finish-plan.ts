/**
 * The input and the result of planning a clean-up, as types, with helpers that identify and compare places. `plan.ts`
 * makes the decisions.
 *
 * Invariant: what people are shown (`diff`, texts, names) holds no secret value; what holds one is wrapped in
 * `Sensitive`.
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
  /** The path of an entry in Vault, for the comment that replaces its line: `secret/airflow/connections/x`. */
  readonly pathOf: (entry: ImportedEntry) => string
  /** The readings that the entries were selected from. */
  readonly imported: readonly Reading[]
  readonly key: FingerprintKey
  readonly texts?: FinishTexts | undefined
  readonly rows?: FinishRows | undefined
  readonly readers: Readers
}

export interface FinishTexts {
  readonly mode: TextMode
  /** The files of `filesToEdit` as they are now, by absolute path. */
  readonly files: ReadonlyMap<string, TextFile>
  /** Lets the importers read the text sources again, with these files instead of those on the disk. */
  readonly reread: (files: ReadonlyMap<string, TextFile>) => readonly Reading[]
  /** Other files that may use variables of these as `${NAME}`: compose files beside a `.env`. */
  readonly readers?: readonly TextFile[] | undefined
}

export interface FinishRows {
  /** All rows, as they are now. */
  readonly now: readonly RawRow[]
  readonly read: (row: RawRow) => RowReading
  /** The columns that a cleaned row has. Undefined: the row is deleted. */
  readonly becomes: (row: RawRow) => Columns | undefined
}

export interface FileEdit {
  /** Absolute. */
  readonly path: string
  readonly shown: string
  readonly before: Sensitive<Buffer>
  readonly after: Sensitive<Buffer>
  readonly hunks: Sensitive<readonly Hunk[]>
  readonly names: readonly string[]
  /** For people, without values. */
  readonly diff: string
  readonly notes: readonly string[]
}

export type LeftReason = 'not-proven' | 'changed' | 'gone' | 'kept' | 'still-read'

/**
 * A place that is not cleaned up. With `gone` and `still-read` nobody has to do anything; the other reasons need a
 * person.
 */
export interface LeftPlace {
  readonly kind: ImportedEntry['kind']
  readonly id: string
  /** The variable that is still read. */
  readonly name?: string
  readonly where: string
  readonly reason: LeftReason
  readonly text: string
}

/** Something that Plenum does not edit, and what a person should do about it. */
export interface ByHand {
  readonly where: readonly string[]
  readonly ids: readonly string[]
  readonly text: string
}

export interface FinishPlan {
  readonly rows: readonly RowEdit[]
  readonly files: readonly FileEdit[]
  readonly byHand: readonly ByHand[]
  readonly left: readonly LeftPlace[]
}

/** A place where a proven entry was found, and the path of that entry in Vault. */
export interface ProvenPlace {
  readonly entry: ImportedEntry
  readonly origin: Origin
  readonly path: string
}

/** Fingerprints of the imported values by place. They tell whether a place still holds what was imported. */
export class ImportedValues {
  readonly #byPlace: ReadonlyMap<string | undefined, Fingerprint>
  readonly #key: FingerprintKey

  constructor(readings: readonly Reading[], key: FingerprintKey) {
    this.#key = key
    this.#byPlace = new Map(readings.flatMap(({ found }) => found.map((one) => [placeKey(one.origin), this.of(one)])))
  }

  of(found: FoundEntry): Fingerprint {
    return fingerprint(found.data, this.#key)
  }

  at(origin: Origin): Fingerprint | undefined {
    return this.#byPlace.get(placeKey(origin))
  }
}

/**
 * A text that identifies a place. Undefined for an entry of another Vault, or of a file that is not edited line by
 * line.
 */
export function placeKey({ place }: Origin): string | undefined {
  if (place.kind === 'lines') return JSON.stringify([place.file, place.line, place.name])
  return place.kind === 'row' ? JSON.stringify([place.table, place.rowId]) : undefined
}

export function leftPlace(
  { entry, origin }: Pick<ProvenPlace, 'entry' | 'origin'>,
  reason: LeftReason,
  text: string,
): LeftPlace {
  return { kind: entry.kind, id: entry.id, where: origin.where, reason, text }
}

export interface Readers {
  /** Code and manifests that may give the chart's Secrets to pods of their own. */
  readonly podFiles?: readonly CodeFile[]
  /** The services of the compose files at hand. */
  readonly services: readonly ServiceReader[]
  /** Environment variables that code reads itself, each with the file that does. */
  readonly code: ReadonlyMap<string, string>
  /** Patterns of names whose programs ask Vault now, as the user says with `--moved`. */
  readonly moved: readonly string[]
  /** The lookups whose result would change without their place. Default: none. */
  readonly changes?: readonly LookupChange[]
}
