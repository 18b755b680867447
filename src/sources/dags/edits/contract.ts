/** What `editDagCode` takes and gives. It sees names alone, never a value. */
import type { CodeFile, Use } from '../facts.ts'

export interface EditOptions {
  /** The major version. It decides what is imported where a file has no fitting import. The imports of 2 work on 3 too. */
  readonly airflow: 2 | 3
  /**
   * The names that have a value in Airflow's environment, not an empty one, which the caller can put into Vault.
   * Reads of other names stay. Without this and `variables`, the edited code needs nothing new.
   */
  readonly environment?: ReadonlySet<string>
  /** The same for Airflow's variables: only these become fields of a connection. */
  readonly variables?: ReadonlySet<string>
  /** Variables, connections and names of the environment whose value holds Jinja, which a template would not render. */
  readonly holdJinja?: ReadonlySet<string>
  /** The texts that may read a name of the environment, without comments. Default: all files as they are. */
  readonly readers?: readonly CodeFile[]
  /** Whether a read is to stay as it is. Its value then stays too. */
  readonly stays?: (read: Use) => boolean
  /** Ids that exist with other content. No edit needs an entry of such an id. */
  readonly taken?: { readonly connections: ReadonlySet<string>; readonly variables: ReadonlySet<string> }
}

/** Where a value lies before the edit. */
export interface ValueSource {
  readonly from: 'environment' | 'variable'
  readonly name: string
}

export interface NeededField {
  /** The port is stored as a number, all others as text. */
  readonly field: 'host' | 'port' | 'login' | 'password' | 'schema' | `extra.${string}`
  readonly source: ValueSource
}

/** An entry that must be in Vault, under exactly this id, before the edited `files` are written. */
export type NeededEntry = { readonly id: string; readonly files: readonly string[] } & (
  | { readonly kind: 'connection'; readonly connType: string; readonly fields: readonly NeededField[] }
  | { readonly kind: 'variable'; readonly source: ValueSource }
)

/** A read in the text before the edit. */
export interface ReadPlace {
  readonly path: string
  /** From 1. */
  readonly line: number
  /** The key, id or name in the environment, where the code spells it out. */
  readonly name: string | undefined
}

export interface CodeEdits {
  /** Only the files that changed, with their new text. */
  readonly files: readonly CodeFile[]
  /** `what` and `why` are whole sentences. */
  readonly made: readonly (ReadPlace & { readonly what: string })[]
  readonly left: readonly (ReadPlace & { readonly why: string })[]
  readonly needs: readonly NeededEntry[]
}
