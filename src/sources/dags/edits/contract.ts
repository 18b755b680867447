/** The options and results of `editDagCode`. That function receives the names of secrets but never their values. */
import type { CodeFile, CodeMount, Use } from '../facts.ts'

export interface EditOptions {
  /**
   * Airflow's major version. If an edit has to import a class such as `Variable`, the version determines the module to
   * import it from. Airflow 2 imports also work on Airflow 3.
   */
  readonly airflow: 2 | 3
  /**
   * The environment variables that the caller can store in Vault. Each has a non-empty value in Airflow's environment.
   * Code that reads any other environment variable is left unchanged.
   *
   * If this option and `variables` are both omitted, no edit will require a new Vault entry.
   */
  readonly environment?: ReadonlySet<string>
  /**
   * The Airflow variables that the caller can store in Vault. An edit may combine variables such as `db_user` and
   * `db_password` into one connection, but only if they are listed here.
   */
  readonly variables?: ReadonlySet<string>
  /**
   * The variables, connections and environment variables whose value contains Jinja. Airflow renders a template only
   * once. If such a value were read with `{{ var.value.x }}`, the Jinja inside it would stay unrendered.
   */
  readonly holdJinja?: ReadonlySet<string>
  readonly mounts?: readonly CodeMount[]
  /** The files that may read environment variables, with comments stripped. Default: all files, unmodified. */
  readonly readers?: readonly CodeFile[]
  /**
   * Returns true if a call such as `Variable.get(…)` must be left unchanged. The value that the call reads is then not
   * moved to Vault.
   */
  readonly stays?: (read: Use) => boolean
  /** Ids that are already used for other values. Edits never choose one of these ids for a new Vault entry. */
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
  /**
   * `made` lists the places in the code that were edited, and `left` lists those that were not. The `what` and `why`
   * fields are complete sentences.
   */
  readonly made: readonly (ReadLocation & { readonly what: string })[]
  readonly left: readonly (ReadLocation & { readonly why: string })[]
  readonly needs: readonly NeededEntry[]
}
