/** The options and results of `editDagCode`. That function receives the names of secrets but never their values. */
import type { CodeFile, Use } from '../facts.ts'

export interface EditOptions {
  /**
   * Airflow's major version. If a file has no suitable import, this version determines which import is added. Airflow 2
   * imports also work on Airflow 3.
   */
  readonly airflow: 2 | 3
  /**
   * The environment variables that the caller can store in Vault. Each has a non-empty value in Airflow's environment.
   * Reads of other environment variables are not edited. If both this option and `variables` are omitted, the edits are
   * limited to those that need no new entries in Vault.
   */
  readonly environment?: ReadonlySet<string>
  /**
   * The Airflow variables that the caller can store in Vault. An Airflow variable can become a field of a connection
   * only if it is listed here.
   */
  readonly variables?: ReadonlySet<string>
  /**
   * The variables, connections and environment variables whose value contains Jinja. Airflow renders a template only
   * once, so that Jinja would stay unrendered if the value were read with `{{ var.value.x }}`.
   */
  readonly holdJinja?: ReadonlySet<string>
  /** The files that may read environment variables, with comments stripped. Default: all files, unmodified. */
  readonly readers?: readonly CodeFile[]
  /**
   * Returns true for a call such as `Variable.get(…)` that must not be edited. The value that it reads is not moved to
   * Vault either.
   */
  readonly stays?: (read: Use) => boolean
  /** Ids that are already used for other values. An edit never asks for a new entry under one of these ids. */
  readonly taken?: { readonly connections: ReadonlySet<string>; readonly variables: ReadonlySet<string> }
}

/** Where a value is stored before the edit. */
export interface ValueSource {
  readonly from: 'environment' | 'variable'
  readonly name: string
}

export interface NeededField {
  /** The connection field. `port` is stored as a number, and all other fields as strings. */
  readonly field: 'host' | 'port' | 'login' | 'password' | 'schema' | `extra.${string}`
  readonly source: ValueSource
}

/** An entry that must be in Vault, under exactly this id, before the edited `files` are written. */
export type NeededEntry = { readonly id: string; readonly files: readonly string[] } & (
  | { readonly kind: 'connection'; readonly connType: string; readonly fields: readonly NeededField[] }
  | { readonly kind: 'variable'; readonly source: ValueSource }
)

/** The location, before editing, of code that reads a value. */
export interface ReadLocation {
  readonly path: string
  /** The 1-based line number. */
  readonly line: number
  /** The variable key, connection id or environment variable name. Undefined if the code computes it. */
  readonly name: string | undefined
}

export interface CodeEdits {
  /** Only the files that changed, with their new text. */
  readonly files: readonly CodeFile[]
  /** The reads that were edited. Each `what` field is a complete sentence, and so is each `why` field in `left`. */
  readonly made: readonly (ReadLocation & { readonly what: string })[]
  readonly left: readonly (ReadLocation & { readonly why: string })[]
  readonly needs: readonly NeededEntry[]
}
